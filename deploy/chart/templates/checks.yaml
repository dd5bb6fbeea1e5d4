{{- /* Rejects values that would install, but then fail or take the cluster down. */}}
{{- if and (.Values.standby).join (not .Values.existingSecret) }}
{{- fail "a standby site needs the cluster secret of the primary site: set existingSecret" }}
{{- end }}
{{- if and (.Values.backup).schedule (not .Values.backup.volume) }}
{{- fail "backups need a volume: set backup.volume" }}
{{- end }}
{{- if and (include "sojourn.oldImage" .) (or (.Values.backup).schedule (.Values.standby).join (.Values.zone).name (.Values.zone).fromNode) }}
{{- fail "backup, standby and zone require Sojourn 0.4.0: raise image.tag" }}
{{- end }}
{{- if and (eq (int .Values.replicas) 1) (not (.Values.standby).join) }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if gt (dig "spec" "replicas" 0 $running | int) 1 }}
{{- fail "scaling down to one member would lose the quorum: keep at least two, or restore a backup into a new release" }}
{{- end }}
{{- end }}
