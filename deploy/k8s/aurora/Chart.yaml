apiVersion: v2
name: aurora
description: An AI gateway that stays up. Equal nodes, each with its own SQLite; no Postgres, no Redis.
type: application
version: 0.7.0
appVersion: "0.7.0"
# Native sidecars need 1.29; `controlPlane.mode: container` works from here on.
kubeVersion: ">=1.27.0-0"
keywords: [ai-gateway, llm, proxy, openai, anthropic]
