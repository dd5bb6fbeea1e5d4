# A pod reads these variables when it starts, so a change of replicas restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-bootstrap
  labels: {{- include "sojourn.labels" . | nindent 4 }}
data: {{- include "sojourn.bootstrap" . | trim | nindent 2 }}
{{- with .Values.config }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $.Release.Name }}-config
  labels: {{- include "sojourn.labels" $ | nindent 4 }}
data:
  sojourn.yaml: | {{- toYaml . | nindent 4 }}
{{- end }}
