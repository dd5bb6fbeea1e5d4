{{- if not .Values.existingSecret }}
{{- $made := lookup "v1" "Secret" .Release.Namespace (include "sojourn.secret" .) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ include "sojourn.secret" . }}
  labels: {{- include "sojourn.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep # the volumes outlive the release and need this secret
immutable: true # a different secret would invalidate all sessions
data:
  secret: {{ if $made }}{{ $made.data.secret }}{{ else }}{{ randBytes 32 | b64enc }}{{ end }}
{{- end }}
