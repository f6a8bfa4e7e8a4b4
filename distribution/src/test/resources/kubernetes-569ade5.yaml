# Three nodes on Kubernetes:
#
#   kubectl create namespace holdfast
#   kubectl apply --namespace holdfast --filename holdfast.yaml
#
# Before that: load the image into your registry, and write its name at "image" below. Clients in the cluster use
# holdfast-0.holdfast.holdfast:7401,holdfast-1.holdfast.holdfast:7401,holdfast-2.holdfast.holdfast:7401
# (pod.service.namespace).

# Gives each pod a name. The nodes find each other before they are ready, so the names must exist earlier.
apiVersion: v1
kind: Service
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: holdfast }
  ports:
    - { name: client, port: 7401 }
    - { name: raft, port: 7411 }
    - { name: http, port: 7431 }
---
# One configuration for each pod. The raft port needs no TLS: the network policy below lets only the nodes reach it.
apiVersion: v1
kind: ConfigMap
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
data:
  holdfast-0.yaml: |
    cluster: prod
    node: holdfast-0
    data: /var/lib/holdfast/data
    members:
      - { id: holdfast-0, client: "holdfast-0.holdfast:7401", raft: "holdfast-0.holdfast:7411" }
      - { id: holdfast-1, client: "holdfast-1.holdfast:7401", raft: "holdfast-1.holdfast:7411" }
      - { id: holdfast-2, client: "holdfast-2.holdfast:7401", raft: "holdfast-2.holdfast:7411" }
    bind: { client: "0.0.0.0:7401", raft: "0.0.0.0:7411", http: "0.0.0.0:7431" }
    tls: { raft: insecure }
  holdfast-1.yaml: |
    cluster: prod
    node: holdfast-1
    data: /var/lib/holdfast/data
    members:
      - { id: holdfast-0, client: "holdfast-0.holdfast:7401", raft: "holdfast-0.holdfast:7411" }
      - { id: holdfast-1, client: "holdfast-1.holdfast:7401", raft: "holdfast-1.holdfast:7411" }
      - { id: holdfast-2, client: "holdfast-2.holdfast:7401", raft: "holdfast-2.holdfast:7411" }
    bind: { client: "0.0.0.0:7401", raft: "0.0.0.0:7411", http: "0.0.0.0:7431" }
    tls: { raft: insecure }
  holdfast-2.yaml: |
    cluster: prod
    node: holdfast-2
    data: /var/lib/holdfast/data
    members:
      - { id: holdfast-0, client: "holdfast-0.holdfast:7401", raft: "holdfast-0.holdfast:7411" }
      - { id: holdfast-1, client: "holdfast-1.holdfast:7401", raft: "holdfast-1.holdfast:7411" }
      - { id: holdfast-2, client: "holdfast-2.holdfast:7401", raft: "holdfast-2.holdfast:7411" }
    bind: { client: "0.0.0.0:7401", raft: "0.0.0.0:7411", http: "0.0.0.0:7431" }
    tls: { raft: insecure }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  serviceName: holdfast
  replicas: 3
  # A new cluster starts only when all its members have found each other.
  podManagementPolicy: Parallel
  # An update restarts one node at a time, and waits until it serves requests again.
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: 10
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  template:
    metadata:
      labels: { app.kubernetes.io/name: holdfast }
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 7401
        runAsGroup: 7401
        fsGroup: 7401
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app.kubernetes.io/name: holdfast }
      containers:
        - name: holdfast
          image: holdfast:0.1.0-SNAPSHOT
          args: ["server", "--config", "/etc/holdfast/$(POD_NAME).yaml"]
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            # Java's heap. The limit of the container's memory below leaves room for the rest.
            - { name: HOLDFAST_SERVER_OPTS, value: "-Xmx512m" }
          ports:
            - { name: client, containerPort: 7401 }
            - { name: raft, containerPort: 7411 }
            - { name: http, containerPort: 7431 }
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
          # Not /healthz: it also fails while the cluster has no majority, and a restart would not help then.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            initialDelaySeconds: 30
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/holdfast }
            - { name: config, mountPath: /etc/holdfast, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: config
          configMap: { name: holdfast }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 4Gi }
---
# Maintenance of the hosts stops one node at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: holdfast }
---
# Only the nodes reach the Raft port. The network plug-in of the cluster must support policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: holdfast
  labels: { app.kubernetes.io/name: holdfast }
spec:
  podSelector:
    matchLabels: { app.kubernetes.io/name: holdfast }
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: client
        - port: http
    - ports:
        - port: raft
      from:
        - podSelector:
            matchLabels: { app.kubernetes.io/name: holdfast }
