{{- if (.Values.backup).schedule }}
{{- $backup := .Values.backup }}
{{- /* The name differs from the members', so that their Services and disruption budget do not select backup pods. */}}
{{- $labels := dict "app.kubernetes.io/name" "sojourn-backup" "app.kubernetes.io/instance" .Release.Name | toYaml }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name | trunc 45 | trimSuffix "-" }}-backup
  labels: {{- $labels | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | quote }}
  {{- with $backup.timeZone }}
  timeZone: {{ . | quote }}
  {{- end }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      # A job that hangs would otherwise block all later backups.
      activeDeadlineSeconds: 10800
      template:
        metadata:
          {{- include "sojourn.metadata" (dict "labels" $labels "extra" (dict "labels" $backup.podLabels "annotations" $backup.podAnnotations)) | nindent 10 }}
        spec:
          restartPolicy: Never
          {{- include "sojourn.pod" . | nindent 10 }}
          containers:
            - name: backup
              {{- include "sojourn.container" . | nindent 14 }}
              args: [backup, /backups, --keep={{ hasKey $backup "keep" | ternary $backup.keep 14 | int }}, --secret-shared]
              env:
                - name: SOJOURN_SERVER
                  value: http://{{ .Release.Name }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:{{ .Values.service.port }}/am
                - name: SOJOURN_SECRET_FILE
                  value: /secret/secret
              {{- with $backup.resources }}
              resources: {{- toYaml . | nindent 16 }}
              {{- end }}
              volumeMounts:
                - name: backups
                  mountPath: /backups
                - name: secret
                  mountPath: /secret
                  readOnly: true
          volumes:
            {{- include "sojourn.secretVolume" . | nindent 12 }}
            - {{ merge (dict "name" "backups") ($backup.volume | default dict) | toJson }}
{{- end }}
