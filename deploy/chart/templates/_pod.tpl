{{- /*
"helm upgrade --reuse-values" does not apply the defaults of a newer chart, so every template must
accept that values added after 0.3.0 are missing.
*/}}

{{- /* Labels and annotations. .labels is YAML, and takes precedence because selectors use it. */}}
{{- define "sojourn.metadata" -}}
{{- $extra := .extra | default dict -}}
labels:
  {{- range $key, $value := merge (fromYaml .labels) ($extra.labels | default dict) }}
  {{ $key | quote }}: {{ include "sojourn.quote" $value }}
  {{- end }}
{{- with $extra.annotations }}
annotations:
  {{- range $key, $value := . }}
  {{ $key | quote }}: {{ include "sojourn.quote" $value }}
  {{- end }}
{{- end }}
{{- end }}

{{- /* A scalar as a quoted string. "quote" alone would write 1000000 as 1e+06. */}}
{{- define "sojourn.quote" -}}
{{ ternary (toJson .) . (kindIs "float64" .) | quote }}
{{- end }}

{{- /* Fields that the pods of members and backups share. */}}
{{- define "sojourn.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
securityContext:
  runAsNonRoot: true
  {{- if not .Values.platformAssignsUser }}
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  {{- end }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* Fields that all containers share. */}}
{{- define "sojourn.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{- define "sojourn.secretVolume" -}}
- name: secret
  secret:
    secretName: {{ include "sojourn.secret" . }}
    defaultMode: 0440
{{- end }}
