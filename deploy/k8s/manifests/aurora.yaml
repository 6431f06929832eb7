---
# Source: aurora/templates/networkpolicy.yaml
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aurora
  labels:
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: "aurora"
      app.kubernetes.io/instance: "aurora"
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
    - ports: [{port: 9091, protocol: TCP}, {port: 9092, protocol: TCP}]
      from:
        - podSelector: {}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: "monitoring"
    - ports: [{port: 7948, protocol: TCP}, {port: 7949, protocol: TCP}]
    - ports: [{port: 7946, protocol: TCP}, {port: 7946, protocol: UDP}, {port: 7947, protocol: TCP}, {port: 7950, protocol: TCP}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "aurora"
              app.kubernetes.io/instance: "aurora"
  egress:
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
    - to:
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16]}
        - ipBlock: {cidr: "::/0", except: ["fe80::/10", "fd00:ec2::/32"]}
      ports:
        - {port: 443, protocol: TCP}
    - ports: [{port: 7946, protocol: TCP}, {port: 7946, protocol: UDP}, {port: 7947, protocol: TCP}, {port: 7950, protocol: TCP}]
      to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: "aurora"
              app.kubernetes.io/instance: "aurora"

---
# Source: aurora/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aurora
  labels:
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: "aurora"
      app.kubernetes.io/instance: "aurora"

---
# Source: aurora/templates/serviceaccount.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
  name: aurora
automountServiceAccountToken: false

---
# Source: aurora/templates/configmap.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: aurora-bootstrap
  labels:
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
data:
  expect: "3"
  first-seed: aurora-0.aurora-headless.aurora.svc

---
# Source: aurora/templates/services.yaml
# Who belongs together: always there, because a StatefulSet cannot be given another service later. Not-ready pods are
# listed: nodes find each other before they serve. Ports of pods are numbers in all Services, because Kubernetes before
# 1.33 does not find the name of a port that a sidecar has.
apiVersion: v1
kind: Service
metadata:
  name: aurora-headless
  labels:
    app.kubernetes.io/component: nodes
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "aurora"
    app.kubernetes.io/instance: "aurora"
  ports:
    - {name: metrics-dp, port: 9091, targetPort: 9091, protocol: TCP}
    - {name: metrics-cp, port: 9092, targetPort: 9092, protocol: TCP}
    - {name: gossip, port: 7946, targetPort: 7946, protocol: TCP}
    - {name: gossip-udp, port: 7946, targetPort: 7946, protocol: UDP}
    - {name: sync, port: 7947, targetPort: 7947, protocol: TCP}
---
# Source: aurora/templates/services.yaml
# New pods find each other here while DNS still caches an old response for the headless name.
apiVersion: v1
kind: Service
metadata:
  name: aurora-seed
  labels:
    app.kubernetes.io/component: seed
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "aurora"
    app.kubernetes.io/instance: "aurora"
  ports:
    - {name: tcp-gossip, port: 7946, targetPort: 7946, protocol: TCP}
---
# Source: aurora/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: aurora
  labels:
    app.kubernetes.io/component: client-api
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: "aurora"
    app.kubernetes.io/instance: "aurora"
  ports:
    - name: http
      port: 80
      targetPort: 8080
      protocol: TCP
---
# Source: aurora/templates/services.yaml
# Not-ready pods too: administration must work where a proxy does not serve.
apiVersion: v1
kind: Service
metadata:
  name: aurora-admin
  labels:
    app.kubernetes.io/component: admin-api
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  type: ClusterIP
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: "aurora"
    app.kubernetes.io/instance: "aurora"
  ports:
    - {name: https-admin, port: 7949, targetPort: 7949, protocol: TCP}
    - {name: tls-grpc, port: 7948, targetPort: 7948, protocol: TCP}

---
# Source: aurora/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: aurora
  labels:
    app.kubernetes.io/instance: aurora
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aurora
    app.kubernetes.io/version: 0.7.0
    helm.sh/chart: aurora-0.7.0
spec:
  # serviceName, podManagementPolicy, selector and volumeClaimTemplates are immutable: nothing in them may depend on a
  # value that changes over a release's life. Parallel, because nodes that found a cluster wait for each other.
  serviceName: aurora-headless
  podManagementPolicy: Parallel
  replicas: 3
  updateStrategy:
    rollingUpdate:
      partition: 0
    type: RollingUpdate
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels:
      app.kubernetes.io/name: "aurora"
      app.kubernetes.io/instance: "aurora"
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: aurora
        app.kubernetes.io/name: aurora
        app.kubernetes.io/version: 0.7.0
      annotations:
        checksum/config: e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855
        checksum/secrets: 026b7da0cc68101f9bbd6eb1072c4233555526bc0c7b46f518845d25dd7c3f02
        kubectl.kubernetes.io/default-container: data-plane
    spec:
      serviceAccountName: "aurora"
      automountServiceAccountToken: false
      # Links would come as variables that may look like ours.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 660
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: control-plane
          image: "aurora:0.7.0"
          imagePullPolicy: IfNotPresent
          command: [/usr/local/bin/aurora-controlplane]
          terminationMessagePolicy: FallbackToLogsOnError
          restartPolicy: Always
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: AURORA_STORAGE_STATE_DIR
              value: /var/lib/aurora
            - name: AURORA_STORAGE_RUNTIME_DIR
              value: /run/aurora
            - name: AURORA_LOG_LEVEL
              value: info
            - name: AURORA_LOG_FORMAT
              value: json
            - name: AURORA_SERVER_STOP_TIMEOUT
              value: 660s
            - name: AURORA_SERVER_DRAIN_GRACE
              value: 5s
            - name: AURORA_ADMIN_ON_PROXY_PORT
              value: "false"
            - name: AURORA_ENCRYPTION_KEY_FILE
              value: /etc/aurora/secrets/encryption-key
            - name: CLUSTER_ENABLED
              value: "true"
            - name: CLUSTER_NODE_ID
              value: $(POD_NAME)
            - name: CLUSTER_FAILOVER_MODE
              value: active_active
            - name: CLUSTER_ELECTION_PROFILE
              value: lan
            - name: CLUSTER_PASSIVE_BEHAVIOR
              value: forward
            - name: CLUSTER_PROVIDER_FORWARDING
              value: auto
            - name: CLUSTER_PEER_LISTEN
              value: :7950
            - name: CLUSTER_ADVERTISE_ADDR
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: CLUSTER_TLS_CERT
              value: /etc/aurora/tls/cluster/tls.crt
            - name: CLUSTER_TLS_KEY
              value: /etc/aurora/tls/cluster/tls.key
            - name: CLUSTER_TLS_CA
              value: /etc/aurora/tls/cluster/ca.crt
            - name: CLUSTER_STALE_POLICY
              value: serve
            - name: CLUSTER_MAX_STALENESS
              value: 5m
            - name: AURORA_METRICS_CONTROLPLANE_LISTEN
              value: :9092
            - name: AURORA_MASTER_KEY_FILE
              value: /etc/aurora/secrets/master-key
            - name: AURORA_ADMIN_REST_LISTEN
              value: :7949
            - name: AURORA_ADMIN_GRPC_LISTEN
              value: :7948
            - name: AURORA_ADMIN_TLS_CERT
              value: /etc/aurora/tls/cluster/tls.crt
            - name: AURORA_ADMIN_TLS_KEY
              value: /etc/aurora/tls/cluster/tls.key
            - name: CLUSTER_NODE_NAME
              value: $(POD_NAME)
            - name: CLUSTER_REGION
              value: ""
            - name: CLUSTER_ZONE
              value: ""
            - name: FIRST_SEED
              valueFrom:
                configMapKeyRef:
                  key: first-seed
                  name: aurora-bootstrap
            - name: CLUSTER_SEED_NODES
              value: $(FIRST_SEED):7946,aurora-headless.aurora.svc:7946,aurora-seed.aurora.svc:7946
            - name: BOOTSTRAP_PODS
              valueFrom:
                configMapKeyRef:
                  key: expect
                  name: aurora-bootstrap
            - name: CLUSTER_BOOTSTRAP_EXPECT
              value: $(BOOTSTRAP_PODS)
            - name: CLUSTER_BOOTSTRAP_HINT
              value: if a first install is stuck, correct its values and run `kubectl -n aurora
                delete pod -l app.kubernetes.io/name=aurora,app.kubernetes.io/instance=aurora`
            - name: CLUSTER_HEARTBEAT_INTERVAL_SECONDS
              value: "30"
            - name: CLUSTER_ADVERTISE_URL
              value: ""
            - name: CLUSTER_LABEL
              value: ""
            - name: CLUSTER_GOSSIP_KEYS_FILE
              value: /etc/aurora/secrets/gossip-keys
          ports:
            - {name: admin, containerPort: 7949, protocol: TCP}
            - {name: admin-grpc, containerPort: 7948, protocol: TCP}
            # Without clustering too: an upgrade that adds two ports of one number adds only one of them.
            - {name: gossip, containerPort: 7946, protocol: TCP}
            - {name: gossip-udp, containerPort: 7946, protocol: UDP}
            - {name: sync, containerPort: 7947, protocol: TCP}
            - {name: metrics-cp, containerPort: 9092, protocol: TCP}
          # No readiness probe: a dead control plane must not take a serving proxy out of the Service.
          startupProbe:
            httpGet: {path: /livez, port: metrics-cp}
            failureThreshold: 120
            periodSeconds: 1
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: metrics-cp}
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: state, mountPath: /var/lib/aurora}
            - {name: runtime, mountPath: /run/aurora}
            - {name: tmp, mountPath: /tmp}
            - {name: control-plane-secrets, mountPath: /etc/aurora/secrets, readOnly: true}
            - {name: cluster-tls, mountPath: /etc/aurora/tls/cluster, readOnly: true}
      containers:
        - name: data-plane
          image: "aurora:0.7.0"
          imagePullPolicy: IfNotPresent
          command: [/usr/local/bin/aurora-dataplane]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: AURORA_STORAGE_STATE_DIR
              value: /var/lib/aurora
            - name: AURORA_STORAGE_RUNTIME_DIR
              value: /run/aurora
            - name: AURORA_LOG_LEVEL
              value: info
            - name: AURORA_LOG_FORMAT
              value: json
            - name: AURORA_SERVER_STOP_TIMEOUT
              value: 660s
            - name: AURORA_SERVER_DRAIN_GRACE
              value: 5s
            - name: AURORA_ENCRYPTION_KEY_FILE
              value: /etc/aurora/secrets/encryption-key
            - name: CLUSTER_ENABLED
              value: "true"
            - name: CLUSTER_NODE_ID
              value: $(POD_NAME)
            - name: CLUSTER_FAILOVER_MODE
              value: active_active
            - name: CLUSTER_ELECTION_PROFILE
              value: lan
            - name: CLUSTER_PASSIVE_BEHAVIOR
              value: forward
            - name: CLUSTER_PROVIDER_FORWARDING
              value: auto
            - name: CLUSTER_PEER_LISTEN
              value: :7950
            - name: CLUSTER_ADVERTISE_ADDR
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            - name: CLUSTER_TLS_CERT
              value: /etc/aurora/tls/cluster/tls.crt
            - name: CLUSTER_TLS_KEY
              value: /etc/aurora/tls/cluster/tls.key
            - name: CLUSTER_TLS_CA
              value: /etc/aurora/tls/cluster/ca.crt
            - name: CLUSTER_STALE_POLICY
              value: serve
            - name: CLUSTER_MAX_STALENESS
              value: 5m
            - name: AURORA_SERVER_LISTEN
              value: :8080
            - name: AURORA_ADMIN_ON_PROXY_PORT
              value: "false"
            - name: AURORA_METRICS_DATAPLANE_LISTEN
              value: :9091
            - name: AURORA_SERVER_LOOPS
              value: "2"
          ports:
            - {name: http, containerPort: 8080, protocol: TCP}
            - {name: peer, containerPort: 7950, protocol: TCP}
            - {name: metrics-dp, containerPort: 9091, protocol: TCP}
          # Alive, not ready: a fresh node may wait for its cluster longer than any start should take.
          startupProbe:
            httpGet: {path: /livez, port: metrics-dp}
            failureThreshold: 120
            periodSeconds: 1
            timeoutSeconds: 2
          readinessProbe:
            httpGet: {path: /readyz, port: metrics-dp}
            failureThreshold: 2
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /livez, port: metrics-dp}
            failureThreshold: 6
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 500m
              memory: 256Mi
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
          volumeMounts:
            - {name: state, mountPath: /var/lib/aurora}
            - {name: runtime, mountPath: /run/aurora}
            - {name: tmp, mountPath: /tmp}
            - {name: data-plane-secrets, mountPath: /etc/aurora/secrets, readOnly: true}
            - {name: cluster-tls, mountPath: /etc/aurora/tls/cluster, readOnly: true}
      volumes:
        - name: runtime
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        - name: tmp
          emptyDir: {sizeLimit: 1Gi}
        - name: data-plane-secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: "aurora-secrets"
                  items: [{key: "encryption-key", path: encryption-key}]
        - name: control-plane-secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: "aurora-secrets"
                  items: [{key: "encryption-key", path: encryption-key}]
              - secret:
                  name: "aurora-secrets"
                  items: [{key: "master-key", path: master-key}]
              - secret:
                  name: "aurora-secrets"
                  items: [{key: "gossip-keys", path: gossip-keys}]
        - name: cluster-tls
          secret: {secretName: "aurora-tls", defaultMode: 0440}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: "aurora"
                    app.kubernetes.io/instance: "aurora"
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: "aurora"
              app.kubernetes.io/instance: "aurora"
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: state
        labels:
          app.kubernetes.io/name: "aurora"
          app.kubernetes.io/instance: "aurora"
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: "5Gi"
