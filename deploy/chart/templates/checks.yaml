{{- /* Rejects values that would install, but then fail or take the cluster down. */}}
{{- if and .Values.standby (not (and .Values.existingSecret .Values.otherSite)) }}
{{- fail "a standby site needs the cluster secret and the addresses of the primary site: set existingSecret and otherSite" }}
{{- end }}
{{- if and (.Values.backup).schedule (not .Values.backup.volume) }}
{{- fail "backups need a volume: set backup.volume" }}
{{- end }}
{{- if and (include "sojourn.oldImage" .) (or (.Values.backup).schedule .Values.standby (.Values.zone).name (.Values.zone).fromNode) }}
{{- fail "backup, standby and zone require Sojourn 0.4.0: raise image.tag" }}
{{- end }}
{{- if and (eq (int .Values.replicas) 1) (not .Values.standby) }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if gt (dig "spec" "replicas" 0 $running | int) 1 }}
{{- fail "scaling down to one member would lose the quorum: keep at least two, or restore a backup into a new release" }}
{{- end }}
{{- end }}
