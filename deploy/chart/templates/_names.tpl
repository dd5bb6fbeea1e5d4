{{- define "sojourn.labels" -}}
app.kubernetes.io/name: sojourn
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "sojourn.secret" -}}
{{ .Values.existingSecret | default (printf "%s-secret" .Release.Name) }}
{{- end }}

{{- /* Address of the headless Service, which resolves to all members. Prefix a pod name to address one member. */}}
{{- define "sojourn.members" -}}
{{ .Release.Name }}-members.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:7946
{{- end }}
