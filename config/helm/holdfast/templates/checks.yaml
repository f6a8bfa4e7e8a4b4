{{- /* Refuses the wrong values that values.schema.json cannot describe. Creates no object. */ -}}

{{- range $key := list "cluster" "node" "data" "members" "bind" "tls" "access" }}
{{- if hasKey $.Values.config $key }}
{{- fail (printf "config.%s is set, but the chart writes this key itself; use the other values of the chart" $key) }}
{{- end }}
{{- end }}

{{- $limit := include "holdfast.limitMib" . | atoi }}
{{- $heap := include "holdfast.heapMib" . | atoi }}
{{- if and $limit (gt $heap $limit) }}
{{- fail (printf "heap is %s, but resources.limits.memory is only %d MiB, so a node would be killed when its heap fills up; lower the heap, or raise the limit to at least %dMi" .Values.heap $limit (add $heap 256)) }}
{{- end }}
{{- with regexFind "-Xmx\\S*|-XX:MaxHeapSize\\S*" (.Values.javaOptions | default "") }}
{{- fail (printf "javaOptions contains %s; set the size of the heap with the value heap" .) }}
{{- end }}

{{- range $value := list "commonLabels" "podLabels" }}
{{- range $label := list "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
{{- if hasKey (get $.Values $value | default dict) $label }}
{{- fail (printf "%s contains %s, by which the chart selects its pods; use another label" $value $label) }}
{{- end }}
{{- end }}
{{- end }}

{{- $valueFor := dict "HOLDFAST_SERVER_OPTS" "javaOptions" "HOLDFAST_LOG_FORMAT" "logFormat" }}
{{- $own := list "POD_NAME" "JOB" "HOLDFAST_ENDPOINTS" "HOLDFAST_TLS_CA" "HOLDFAST_TLS_CERTIFICATE" "HOLDFAST_TLS_KEY" "HOLDFAST_ACCESS_TOKEN_FILE" }}
{{- range .Values.extraEnv }}
{{- if hasKey $valueFor .name }}
{{- fail (printf "extraEnv contains %s, which the chart sets itself; use the value %s" .name (get $valueFor .name)) }}
{{- else if has .name $own }}
{{- fail (printf "extraEnv contains %s, which the chart sets itself; remove it" .name) }}
{{- end }}
{{- end }}

{{- $recovery := .Values.recovery | default dict }}
{{- $step := include "holdfast.recoveryStep" . }}
{{- if eq $step "restore" }}
{{- if not $recovery.file }}
{{- fail "recovery.file is not set; it must name a backup in the volume backup.claimName, such as locks-7.zip" }}
{{- end }}
{{- if not $recovery.epoch }}
{{- fail "recovery.epoch is not set; add --set recovery.epoch=$(date +%s)" }}
{{- end }}
{{- else if or $recovery.file $recovery.epoch }}
{{- fail (printf "recovery.file or recovery.epoch is set, but recovery.step is '%s'; set it to restore, or remove both values" $step) }}
{{- end }}
{{- with $recovery.node }}
{{- $nodes := list }}
{{- range until (int $.Values.nodes) }}
{{- $nodes = append $nodes (printf "%s-%d" $.Release.Name .) }}
{{- end }}
{{- if not (has . $nodes) }}
{{- fail (printf "recovery.node is %s; it must be one of %s" . (join ", " $nodes)) }}
{{- else if not $step }}
{{- fail "recovery.node is set, but recovery.step is not; set it to stop or restore, or remove the node" }}
{{- end }}
{{- end }}
