{{/*
"helm upgrade --reuse-values" does not add the defaults of newer values, so the templates must work without each value that
an earlier chart did not have.
*/}}

{{/* The labels of the pods of the nodes. */}}
{{- define "holdfast.selector" -}}
{ app.kubernetes.io/name: holdfast, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
{{- end }}

{{/* Labels and annotations of an object. Takes a list: the context, its own labels, its own annotations. */}}
{{- define "holdfast.metadata" -}}
{{- $values := (first .).Values }}
{{- with merge dict (index . 1 | default dict) ($values.commonLabels | default dict) }}
  labels: {{ toJson . }}
{{- end }}
{{- with merge dict (index . 2 | default dict) ($values.commonAnnotations | default dict) }}
  annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Labels and annotations of a pod. Takes a list: the context, its app.kubernetes.io/name, its own annotations. */}}
{{- define "holdfast.podMetadata" -}}
{{- $values := (first .).Values -}}
{{- $own := dict "app.kubernetes.io/name" (index . 1) "app.kubernetes.io/instance" (first .).Release.Name -}}
labels: {{ merge $own ($values.podLabels | default dict) ($values.commonLabels | default dict) | toJson }}
{{- with merge dict (index . 2) ($values.podAnnotations | default dict) ($values.commonAnnotations | default dict) }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{/* Where the pods with a data volume run. Takes a list: the context, their app.kubernetes.io/name. */}}
{{- define "holdfast.placement" -}}
{{- $values := (first .).Values }}
{{- $selector := dict "matchLabels" (dict "app.kubernetes.io/name" (index . 1) "app.kubernetes.io/instance" (first .).Release.Name) }}
{{- $affinity := deepCopy ($values.affinity | default dict) }}
{{- with $values.spreadBy }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $apart := $affinity.podAntiAffinity | default dict }}
{{- $_ := set $apart $required (append (get $apart $required | default list) (dict "topologyKey" . "labelSelector" $selector)) }}
{{- $_ := set $affinity "podAntiAffinity" $apart }}
{{- end }}
{{- with $affinity }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $values.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- range . }}
  - {{ hasKey . "labelSelector" | ternary . (merge (dict "labelSelector" $selector) .) | toJson }}
  {{- end }}
{{- end }}
{{- end }}

{{/* The step of a recovery, during which no node runs; or nothing. */}}
{{- define "holdfast.recoveryStep" -}}
{{ (.Values.recovery | default dict).step | default "" }}
{{- end }}

{{- define "holdfast.dataClaim" -}}
accessModes: [ReadWriteOnce]
{{- with .Values.storage.className }}
storageClassName: {{ . | quote }}
{{- end }}
resources:
  requests: { storage: {{ .Values.storage.size | quote }} }
{{- end }}

{{- define "holdfast.backupVolume" -}}
{{- $claim := required "backup.claimName is not set; it must name a volume claim for the backups" .Values.backup.claimName -}}
{ name: backups, persistentVolumeClaim: { claimName: {{ quote $claim }} } }
{{- end }}

{{/* The heap in MiB. */}}
{{- define "holdfast.heapMib" -}}
{{ mul (regexFind "^[0-9]+" .Values.heap | atoi) (hasSuffix "g" .Values.heap | ternary 1024 1) }}
{{- end }}

{{/* The memory limit of a container in MiB, rounded down. Kubernetes takes 0 for no limit. */}}
{{- define "holdfast.limitMib" -}}
{{- $limit := ((.Values.resources | default dict).limits | default dict).memory | default 0 | toString }}
{{- $unit := regexFind "[A-Za-z]*$" $limit }}
{{- $units := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- divf (mulf (trimSuffix $unit $limit | float64) (get $units $unit | default 0)) 1048576 | floor | int64 }}
{{- end }}

{{/* The end of the full name of a service, which resolves in all namespaces. */}}
{{- define "holdfast.domain" -}}
{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* The host names of the nodes, separated by spaces. */}}
{{- define "holdfast.hosts" -}}
{{- range $i := until (int .Values.nodes) -}}
{{ if $i }} {{ end }}{{ $.Release.Name }}-{{ $i }}.{{ $.Release.Name }}.{{ include "holdfast.domain" $ }}
{{- end -}}
{{- end }}

{{/* The names of the service for clients, separated by spaces. */}}
{{- define "holdfast.serviceHosts" -}}
{{- $name := printf "%s-ready" .Release.Name -}}
{{ $name }} {{ $name }}.{{ .Release.Namespace }} {{ $name }}.{{ .Release.Namespace }}.svc {{ $name }}.{{ include "holdfast.domain" . }}
{{- end }}

{{- define "holdfast.endpoints" -}}
{{- range $i, $host := splitList " " (include "holdfast.hosts" .) -}}
{{ if $i }},{{ end }}{{ $host }}:{{ $.Values.ports.client }}
{{- end -}}
{{- end }}

{{/* The names of the ports for clients, separated by spaces. */}}
{{- define "holdfast.clientPorts" -}}
client http{{ range list "redis" "etcd" "zookeeper" }}{{ if (index $.Values .).enabled }} {{ . }}{{ end }}{{ end }}
{{- end }}

{{/* What all pods share. It ends with the list of volumes. */}}
{{- define "holdfast.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 7401
  runAsGroup: 7401
  fsGroup: 7401
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.serviceAccountName }}
serviceAccountName: {{ . | quote }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
volumes:
  - name: tls
    secret: { secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 288 } # 0440
  - name: access
    secret: { secretName: {{ .Values.access.secretName | quote }}, defaultMode: 288 }
  - name: tmp
    emptyDir: {}
  {{- range .Values.extraVolumes }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* What all containers share. It ends with the list of mounts. */}}
{{- define "holdfast.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
{{- with .Values.image.pullPolicy }}
imagePullPolicy: {{ . }}
{{- end }}
{{- with .Values.extraEnvFrom }}
envFrom: {{ toJson . }}
{{- end }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: tls, mountPath: /etc/holdfast/tls, readOnly: true }
  - { name: access, mountPath: /etc/holdfast/access, readOnly: true }
  - { name: tmp, mountPath: /tmp }
  {{- range .Values.extraVolumeMounts }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{/* The variables of all containers. With the first four, the holdfast command reaches the cluster as an administrator. */}}
{{- define "holdfast.variables" -}}
- { name: HOLDFAST_ENDPOINTS, value: {{ include "holdfast.endpoints" . | quote }} }
- { name: HOLDFAST_TLS_CA, value: /etc/holdfast/tls/ca.crt }
- { name: HOLDFAST_TLS_CERTIFICATE, value: /etc/holdfast/tls/tls.crt }
- { name: HOLDFAST_TLS_KEY, value: /etc/holdfast/tls/tls.key }
{{- range .Values.extraEnv }}
- {{ toJson . }}
{{- end }}
{{- end }}
