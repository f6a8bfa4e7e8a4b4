{{- if .Values.backup.enabled -}}
{{- $hours := int .Values.backup.everyHours -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  {{- include "holdfast.metadata" (list . dict dict) }}
spec:
  schedule: {{ ternary "5 0 * * *" (printf "5 */%d * * *" $hours) (eq $hours 24) | quote }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  suspend: {{ not (empty (include "holdfast.recoveryStep" .)) }}
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3000
      template:
        metadata:
          {{- include "holdfast.podMetadata" (list . "holdfast-backup" dict) | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "holdfast.pod" . | nindent 10 }}
            - {{ include "holdfast.backupVolume" . }}
          containers:
            - name: backup
              # The image has no "date". The name of a scheduled job ends with its time in minutes since 1970,
              # which chooses the file to replace. Kubernetes turns $$ into $.
              command:
                - /bin/sh
                - -c
                - |
                  minute=${JOB##*-}
                  case $minute in
                    '' | 0* | *[!0-9]*) file=$JOB ;;
                    *) file=locks-$$((minute / {{ mul $hours 60 }} % {{ .Values.backup.keep }})) ;;
                  esac
                  exec holdfast backup --force "/backups/$file.zip"
              {{- include "holdfast.container" . | nindent 14 }}
                - { name: backups, mountPath: /backups }
              env:
                - name: JOB
                  valueFrom:
                    fieldRef: { fieldPath: "metadata.labels['job-name']" }
                {{- include "holdfast.variables" . | nindent 16 }}
              resources: {{ toJson .Values.resources }}
{{- end }}
