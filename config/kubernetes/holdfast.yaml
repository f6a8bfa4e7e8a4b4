# Three nodes on Kubernetes, with TLS, client certificates and access tokens. docs/operators/kubernetes.md explains the
# two secrets that must exist. Load the image into your registry, and write its name at "image" below. Then:
#
#   kubectl apply --namespace holdfast --filename holdfast.yaml
#
# The pods of a new cluster wait until you begin it with "holdfast new-cluster", as that page shows.
#
# This file is the output of: helm template holdfast config/helm/holdfast --namespace holdfast --set redis.enabled=true
---
# Source: holdfast/templates/network-policy.yaml
# The network plug-in of the cluster must support policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: holdfast
  labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: "holdfast" }
  policyTypes: [Ingress]
  ingress:
    # A follower forwards requests to the client port of the leader, and is not ready if it cannot.
    - ports: [{ port: raft }, { port: client }]
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: "holdfast" }
    - ports:
        - port: client
        - port: http
        - port: redis
      from: [{"podSelector":{}}]
    - ports: [{ port: metrics }]
      from: [{"namespaceSelector":{"matchLabels":{"kubernetes.io/metadata.name":"monitoring"}}}]

---
# Source: holdfast/templates/disruption-budget.yaml
# Maintenance of the hosts stops one node at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
  labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: "holdfast" }

---
# Source: holdfast/templates/configmap.yaml
# One configuration for each pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: holdfast-config-eccbf46302
  labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
data:
  holdfast-0.yaml: |
    cluster: "prod"
    node: holdfast-0
    data: /var/lib/holdfast/data
    members:
      - id: holdfast-0
        client: holdfast-0.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-0.holdfast.holdfast.svc.cluster.local:7411
      - id: holdfast-1
        client: holdfast-1.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-1.holdfast.holdfast.svc.cluster.local:7411
      - id: holdfast-2
        client: holdfast-2.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-2.holdfast.holdfast.svc.cluster.local:7411
    bind:
      client: 0.0.0.0:7401
      http: 0.0.0.0:7431
      redis: 0.0.0.0:7421
      raft: 0.0.0.0:7411
      metrics: 0.0.0.0:7441
    tls:
      certificate: /etc/holdfast/tls/tls.crt
      key: /etc/holdfast/tls/tls.key
      ca: /etc/holdfast/tls/ca.crt
      client-ca: /etc/holdfast/tls/ca.crt
      raft: required
    access:
      tokens: /etc/holdfast/access/tokens
      # The commands in the pods need no token. The key of the nodes gives access to the Raft port in any case.
      member-certificates: admin
      # For the probes of Kubernetes. The network policy says which pods reach this port.
      open-to-everybody: [metrics]
  holdfast-1.yaml: |
    cluster: "prod"
    node: holdfast-1
    data: /var/lib/holdfast/data
    members:
      - id: holdfast-0
        client: holdfast-0.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-0.holdfast.holdfast.svc.cluster.local:7411
      - id: holdfast-1
        client: holdfast-1.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-1.holdfast.holdfast.svc.cluster.local:7411
      - id: holdfast-2
        client: holdfast-2.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-2.holdfast.holdfast.svc.cluster.local:7411
    bind:
      client: 0.0.0.0:7401
      http: 0.0.0.0:7431
      redis: 0.0.0.0:7421
      raft: 0.0.0.0:7411
      metrics: 0.0.0.0:7441
    tls:
      certificate: /etc/holdfast/tls/tls.crt
      key: /etc/holdfast/tls/tls.key
      ca: /etc/holdfast/tls/ca.crt
      client-ca: /etc/holdfast/tls/ca.crt
      raft: required
    access:
      tokens: /etc/holdfast/access/tokens
      # The commands in the pods need no token. The key of the nodes gives access to the Raft port in any case.
      member-certificates: admin
      # For the probes of Kubernetes. The network policy says which pods reach this port.
      open-to-everybody: [metrics]
  holdfast-2.yaml: |
    cluster: "prod"
    node: holdfast-2
    data: /var/lib/holdfast/data
    members:
      - id: holdfast-0
        client: holdfast-0.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-0.holdfast.holdfast.svc.cluster.local:7411
      - id: holdfast-1
        client: holdfast-1.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-1.holdfast.holdfast.svc.cluster.local:7411
      - id: holdfast-2
        client: holdfast-2.holdfast.holdfast.svc.cluster.local:7401
        raft: holdfast-2.holdfast.holdfast.svc.cluster.local:7411
    bind:
      client: 0.0.0.0:7401
      http: 0.0.0.0:7431
      redis: 0.0.0.0:7421
      raft: 0.0.0.0:7411
      metrics: 0.0.0.0:7441
    tls:
      certificate: /etc/holdfast/tls/tls.crt
      key: /etc/holdfast/tls/tls.key
      ca: /etc/holdfast/tls/ca.crt
      client-ca: /etc/holdfast/tls/ca.crt
      raft: required
    access:
      tokens: /etc/holdfast/access/tokens
      # The commands in the pods need no token. The key of the nodes gives access to the Raft port in any case.
      member-certificates: admin
      # For the probes of Kubernetes. The network policy says which pods reach this port.
      open-to-everybody: [metrics]

---
# Source: holdfast/templates/services.yaml
# Gives each pod a name. A node is ready only after it has reached the others by their names, so these must exist earlier.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: "holdfast" }
  ports:
    - { name: client, port: 7401 }
    - { name: raft, port: 7411 }
    - { name: metrics, port: 7441 }
---
# Source: holdfast/templates/services.yaml
# One address that leads to the nodes that can answer, for clients that know only one.
apiVersion: v1
kind: Service
metadata:
  name: holdfast-ready
  labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
spec:
  selector: { app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: "holdfast" }
  ports:
    - { name: client, port: 7401 }
    - { name: http, port: 7431 }
    - { name: redis, port: 7421 }

---
# Source: holdfast/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
spec:
  serviceName: holdfast
  replicas: 3
  # A new cluster starts only when all its members have found each other.
  podManagementPolicy: Parallel
  # An update restarts one node at a time, and waits until it serves requests again.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: "holdfast" }
  template:
    metadata:
      labels: {"app.kubernetes.io/instance":"holdfast","app.kubernetes.io/name":"holdfast"}
    spec:
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - labelSelector:
              matchLabels:
                app.kubernetes.io/instance: holdfast
                app.kubernetes.io/name: holdfast
            topologyKey: kubernetes.io/hostname
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 7401
        runAsGroup: 7401
        fsGroup: 7401
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      volumes:
        - name: tls
          secret: { secretName: "holdfast-tls", defaultMode: 288 } # 0440
        - name: access
          secret: { secretName: "holdfast-access", defaultMode: 288 }
        - name: tmp
          emptyDir: {}
        - name: config
          configMap: { name: holdfast-config-eccbf46302 }
      containers:
        - name: holdfast
          args: ["server", "--config", "/etc/holdfast/config/$(POD_NAME).yaml"]
          image: "holdfast:1.0.0-SNAPSHOT"
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: tls, mountPath: /etc/holdfast/tls, readOnly: true }
            - { name: access, mountPath: /etc/holdfast/access, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: config, mountPath: /etc/holdfast/config, readOnly: true }
            - { name: data, mountPath: /var/lib/holdfast }
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - { name: HOLDFAST_SERVER_OPTS, value: "-Xmx512m" }
            # For "kubectl exec".
            - { name: HOLDFAST_ENDPOINTS, value: "holdfast-0.holdfast.holdfast.svc.cluster.local:7401,holdfast-1.holdfast.holdfast.svc.cluster.local:7401,holdfast-2.holdfast.holdfast.svc.cluster.local:7401" }
            - { name: HOLDFAST_TLS_CA, value: /etc/holdfast/tls/ca.crt }
            - { name: HOLDFAST_TLS_CERTIFICATE, value: /etc/holdfast/tls/tls.crt }
            - { name: HOLDFAST_TLS_KEY, value: /etc/holdfast/tls/tls.key }
          ports:
            - { name: client, containerPort: 7401 }
            - { name: http, containerPort: 7431 }
            - { name: redis, containerPort: 7421 }
            - { name: raft, containerPort: 7411 }
            - { name: metrics, containerPort: 7441 }
          # A node loads its snapshot before it opens its ports.
          startupProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 2
            failureThreshold: 300
          readinessProbe:
            httpGet: { path: /readyz, port: metrics }
            periodSeconds: 2
            timeoutSeconds: 2
          # Not /readyz: it also fails while the cluster has no majority, and a restart would not help then.
          livenessProbe:
            httpGet: { path: /livez, port: metrics }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {"limits":{"memory":"1Gi"},"requests":{"cpu":"500m","memory":"1Gi"}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: "4Gi" }
