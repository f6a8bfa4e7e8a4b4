{{- if .Values.backup.enabled -}}
{{- $hours := int .Values.backup.everyHours -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
spec:
  schedule: {{ ternary "5 0 * * *" (printf "5 */%d * * *" $hours) (eq $hours 24) | quote }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3000
      template:
        metadata:
          labels: { app.kubernetes.io/name: holdfast-backup, app.kubernetes.io/instance: {{ .Release.Name | quote }} }
        spec:
          restartPolicy: Never
          {{- include "holdfast.pod" . | nindent 10 }}
            - name: backups
              persistentVolumeClaim:
                claimName: {{ required "backup.claimName is not set; it must name a volume claim for the backups" .Values.backup.claimName | quote }}
          containers:
            - name: backup
              # The image has no "date" or "rm". The name of a scheduled job ends with its time in minutes since 1970,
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
                {{- include "holdfast.connection" . | nindent 16 }}
              resources: {{ toJson .Values.resources }}
{{- end }}
