{{- /* Not empty if image.tag is a release before 0.4.0, which rejects the newer settings. */}}
{{- define "sojourn.oldImage" -}}
{{ if regexMatch "^v?0\\.[0-3]\\." (toString .Values.image.tag) }}true{{ end }}
{{- end }}

{{- /* Not empty if an init container reads the zone from the node. */}}
{{- define "sojourn.zoneFromNode" -}}
{{ if and (.Values.zone).fromNode (not (.Values.zone).name) }}true{{ end }}
{{- end }}

{{- /*
The members' environment. Each name occurs once, which server-side apply requires: extraEnv
overrides settings, and settings override the chart's own variables.
*/}}
{{- define "sojourn.env" -}}
{{- $custom := list }}
{{- $taken := dict }}
{{- range .Values.extraEnv }}
{{- $_ := set $taken .name true }}
{{- end }}
{{- range $name, $value := .Values.settings }}
{{- if not (hasKey $taken $name) }}
{{- $source := kindIs "map" $value | ternary $value (printf "value: %s" (include "sojourn.quote" $value) | fromYaml) }}
{{- $custom = append $custom (merge (dict "name" $name) $source) }}
{{- $_ := set $taken $name true }}
{{- end }}
{{- end }}
{{- $all := list }}
{{- range include "sojourn.ownEnv" . | fromYamlArray }}
{{- if not (hasKey $taken .name) }}
{{- $all = append $all . }}
{{- end }}
{{- end }}
{{- concat $all $custom (.Values.extraEnv | default list) | toYaml }}
{{- end }}

{{- define "sojourn.ownEnv" -}}
{{- $old := include "sojourn.oldImage" . }}
- name: SOJOURN_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: SOJOURN_HTTP_ADDR
  value: ":8080"
- name: SOJOURN_SECRET_FILE
  value: /secret/secret
- name: SOJOURN_SECRET_SHARED # Kubernetes makes the file readable by the pod's group
  value: "true"
- name: SOJOURN_COOKIE_SECURE
  value: {{ .Values.secureCookie | quote }}
- name: SOJOURN_CLUSTER_ADDR
  value: ":7946"
- name: SOJOURN_CLUSTER_ADVERTISE
  value: $(SOJOURN_NAME).{{ include "sojourn.members" . }}
{{- range $key := include "sojourn.bootstrap" . | fromYaml | keys | sortAlpha }}
- name: {{ $key }}
  valueFrom:
    configMapKeyRef:
      name: {{ $.Release.Name }}-bootstrap
      key: {{ $key }}
      {{- /* A pod of the previous revision may restart after its key is gone. Without the join list, it could bootstrap alone. */}}
      optional: {{ ne $key "SOJOURN_CLUSTER_JOIN" }}
{{- end }}
{{- if (.Values.zone).name }}
- name: SOJOURN_CLUSTER_ZONE
  value: {{ .Values.zone.name | quote }}
{{- else if include "sojourn.zoneFromNode" . }}
- name: SOJOURN_CLUSTER_ZONE_FILE
  value: /zone/zone
{{- else if not $old }}
- name: SOJOURN_CLUSTER_ZONE # empty if the pod has no such label
  valueFrom:
    fieldRef:
      fieldPath: metadata.labels['topology.kubernetes.io/zone']
{{- end }}
{{- if .Values.standby }}
- name: SOJOURN_CLUSTER_STANDBY
  value: "true"
{{- end }}
{{- if .Values.config }}
- name: SOJOURN_CONFIG
  value: /config/sojourn.yaml
{{- end }}
{{- with .Values.publicURL }}
- name: SOJOURN_HTTP_PUBLIC_URL
  value: {{ . | quote }}
{{- end }}
{{- with .Values.proxies }}
- name: SOJOURN_HTTP_PROXIES
  value: {{ join "," . | quote }}
{{- end }}
{{- if .Values.authorities }}
- name: SOJOURN_CA
  value: /authorities/ca.crt
{{- end }}
{{- end }}

{{- /*
The variables that decide who bootstraps the cluster. Their values depend on replicas, but their
names must not. Only the first three pods may bootstrap, and only together, so pods that are added
later can never form a second cluster. cluster.expect applies instead if the image is older than
0.4.0, or if the operator sets cluster.expect or cluster.join.
*/}}
{{- define "sojourn.bootstrap" -}}
{{- $replicas := max (int .Values.replicas) 1 | int }}
{{- $members := prepend (.Values.otherSite | default list) (include "sojourn.members" .) | join "," }}
{{- $names := keys (.Values.settings | default dict) }}
{{- range .Values.extraEnv }}{{ $names = append $names .name }}{{ end }}
{{- if .Values.standby }}
SOJOURN_CLUSTER_JOIN: {{ $members | quote }}
{{- else if or (include "sojourn.oldImage" .) (has "SOJOURN_CLUSTER_EXPECT" $names) (has "SOJOURN_CLUSTER_JOIN" $names) }}
SOJOURN_CLUSTER_JOIN: {{ gt $replicas 1 | ternary $members "" | quote }}
SOJOURN_CLUSTER_EXPECT: {{ min $replicas 9 | quote }}
{{- else }}
{{- $initial := list }}
{{- range until (min $replicas 3 | int) }}{{ $initial = append $initial (printf "%s-%d" $.Release.Name .) }}{{ end }}
SOJOURN_CLUSTER_JOIN: {{ $members | quote }}
SOJOURN_CLUSTER_INITIAL_MEMBERS: {{ join "," $initial | quote }}
{{- end }}
{{- end }}
