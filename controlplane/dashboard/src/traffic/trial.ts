// Asks the node what would become of a request, for forms that show the answer.
import { useState } from "react";

import type { ApiError } from "../api/client";
import type { ExplainResponse } from "../api/responses.gen";
import { explain } from "./api";

export function useTrial() {
  const [found, setFound] = useState<ExplainResponse | null>(null);
  const [error, setError] = useState<ApiError | null>(null);
  const [busy, setBusy] = useState(false);
  const ask = (key: string, model: string, text: string) => {
    setBusy(true);
    explain({ auth_key: key, body: JSON.stringify({ model, messages: [{ role: "user", content: text }] }) })
      .then(
        ({ data }) => {
          setFound(data);
          setError(null);
        },
        (thrown: ApiError) => setError(thrown),
      )
      .finally(() => setBusy(false));
  };
  return { found: error === null ? found : null, error, busy, ask };
}
