{{- /*
The objects of a recovery. Only one job here restores a backup, and the StatefulSet has no pods while the jobs exist. So a
node that loses its volume always gets its data from the leader.
*/ -}}
{{- $step := include "holdfast.recoveryStep" . }}
{{- if $step -}}
{{- $recovery := .Values.recovery -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-recovery
  {{- include "holdfast.metadata" (list . dict dict) }}
data:
  {{- (.Files.Glob "files/*.sh").AsConfig | nindent 2 }}
{{- if eq $step "stop" }}
---
# Waits for "kubectl exec". The volumes of a pod cannot change, so its name contains the node.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $recovery.node | default .Release.Name }}-recovery
  {{- include "holdfast.podMetadata" (list . "holdfast-recovery" dict) | nindent 2 }}
spec:
  {{- include "holdfast.recoveryPod" (list . $recovery.node) | nindent 2 }}
      # The image has no "sleep".
      command: [/bin/sh, -c, "trap 'exit 0' TERM; read -r line"]
      stdin: true
{{- else }}
{{- $epoch := int64 $recovery.epoch }}
{{- $restored := $recovery.node | default (printf "%s-0" .Release.Name) }}
{{- range $i := until (int .Values.nodes) }}
{{- $node := printf "%s-%d" $.Release.Name $i }}
{{- /* An old volume stays, because it can have a newer state than the backup. */}}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace (print "data-" $node)) }}
---
# The StatefulSet finds this claim by its name, so it must stay when the step ends.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $node }}
  labels: {{ include "holdfast.selector" $ }}
  annotations: { helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: Prune=false }
spec:
  {{- include "holdfast.dataClaim" $ | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $.Release.Name | trunc 42 | trimSuffix "-" }}-{{ $i }}-restore-{{ $epoch }}
  {{- include "holdfast.metadata" (list $ (dict "app.kubernetes.io/name" "holdfast-restore" "app.kubernetes.io/instance" $.Release.Name) dict) }}
spec:
  # The script would refuse a second attempt with this epoch.
  backoffLimit: 0
  template:
    metadata:
      {{- include "holdfast.podMetadata" (list $ "holdfast-restore" dict) | nindent 6 }}
    spec:
      restartPolicy: Never
      {{- /* A local volume is created on the host of its first pod, so the jobs are spread as the nodes are. */}}
      {{- with include "holdfast.placement" (list $ "holdfast-restore") | trim }}
      {{- . | nindent 6 }}
      {{- end }}
      {{- include "holdfast.recoveryPod" (list $ $node) | nindent 6 }}
          command: [/bin/sh, /recovery/restore.sh, {{ quote $node }}, {{ quote $recovery.file }}, {{ quote $epoch }}{{ if ne $node $restored }}, --join{{ else if $recovery.trustBackupAccess }}, --trust-backup-access{{ end }}{{ if $recovery.discardNewer }}, --discard-newer{{ end }}]
{{- end }}
{{- end }}
{{- end }}

{{- /* A pod with the backups. Takes a list: the context, and the node whose volume it gets, if any. It ends within its container. */ -}}
{{- define "holdfast.recoveryPod" -}}
{{- $root := first . -}}
{{- $node := index . 1 -}}
{{ include "holdfast.pod" $root }}
  - {{ include "holdfast.backupVolume" $root }}
  - { name: config, configMap: { name: {{ include "holdfast.configMap" $root }} } }
  - { name: recovery, configMap: { name: {{ $root.Release.Name }}-recovery } }
  {{- with $node }}
  - { name: data, persistentVolumeClaim: { claimName: data-{{ . }} } }
  {{- end }}
containers:
  - name: recovery
    {{- include "holdfast.container" $root | nindent 4 }}
      - { name: backups, mountPath: /backups }
      - { name: config, mountPath: /etc/holdfast/config, readOnly: true }
      - { name: recovery, mountPath: /recovery, readOnly: true }
      {{- if $node }}
      - { name: data, mountPath: /var/lib/holdfast }
      {{- end }}
    env:
      {{- /* These commands load the whole state. By default, they would get a quarter of the memory limit. */}}
      {{- if not (has "HOLDFAST_COMMAND_OPTS" (include "holdfast.extraNames" $root | splitList " ")) }}
      - { name: HOLDFAST_COMMAND_OPTS, value: -Xmx{{ $root.Values.heap }} }
      {{- end }}
      {{- include "holdfast.variables" $root | nindent 6 }}
    resources: {{ toJson $root.Values.resources }}
{{- end }}

{{- define "holdfast.extraNames" -}}
{{ range .Values.extraEnv }}{{ .name }} {{ end }}
{{- end }}
