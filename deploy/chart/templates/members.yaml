{{- /* Only spec.replicas may depend on .Values.replicas. Any change of the pod template restarts all pods. */}}
{{- $fromNode := include "sojourn.zoneFromNode" . }}
{{- $spread := .Values.spread | default dict }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "sojourn.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-members
  replicas: {{ int .Values.replicas }}
  # The initial members must start together to bootstrap the cluster. Upgrades still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "sojourn.labels" . | nindent 6 }}
  template:
    metadata:
      {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
      {{- with .Values.config }}
      {{- $_ := set $annotations "checksum/config" (toYaml . | sha256sum) }}
      {{- end }}
      {{- include "sojourn.metadata" (dict "labels" (include "sojourn.labels" .) "extra" (dict "labels" .Values.podLabels "annotations" $annotations)) | nindent 6 }}
    spec:
      # Covers the preStop hook plus limits.noticeTime, limits.handoverTime and limits.drainTime.
      terminationGracePeriodSeconds: 240
      {{- include "sojourn.pod" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- else }}
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: {{ $spread.nodes | default "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{- include "sojourn.labels" . | nindent 14 }}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ $spread.zones | default "ScheduleAnyway" }}
          labelSelector:
            matchLabels: {{- include "sojourn.labels" . | nindent 14 }}
        {{- end }}
      {{- if $fromNode }}
      serviceAccountName: {{ .Release.Name }}
      initContainers:
        - name: zone
          {{- include "sojourn.container" . | nindent 10 }}
          args: [config, node-zone, $(NODE_NAME), /zone/zone]
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: zone
              mountPath: /zone
            - name: kubernetes-api # only this container gets the service account's token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
      {{- end }}
      containers:
        - name: sojourn
          {{- include "sojourn.container" . | nindent 10 }}
          env: {{- include "sojourn.env" . | trim | nindent 12 }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          # Wait until the cluster is fully replicated before stopping, so that a rolling upgrade or
          # a node drain loses no login. Kubernetes has already stopped routing requests to the pod.
          lifecycle:
            preStop:
              exec:
                command: [/usr/bin/sojourn, members, --wait, --timeout=2m, --secret-shared]
          ports:
            - name: http
              containerPort: 8080
            - name: cluster
              containerPort: 7946
            - name: cluster-udp
              containerPort: 7946
              protocol: UDP
          # Replaying the log of a large data directory can take minutes.
          startupProbe:
            httpGet: &live
              path: /am/json/health/live
              port: http
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: *live
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet:
              {{- /* A standby member is never ready, which would block upgrades and node drains. */}}
              path: /am/json/health/{{ if .Values.standby }}live{{ else }}ready{{ end }}
              port: http
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          resources: {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: secret
              mountPath: /secret
              readOnly: true
            {{- if .Values.authorities }}
            - name: authorities
              mountPath: /authorities
              readOnly: true
            {{- end }}
            {{- if .Values.config }}
            - name: config
              mountPath: /config
              readOnly: true
            {{- end }}
            {{- if $fromNode }}
            - name: zone
              mountPath: /zone
              readOnly: true
            {{- end }}
            {{- range $i, $name := .Values.secretFiles }}
            - name: secret-files-{{ $i }}
              mountPath: /secrets/{{ $name }}
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        {{- include "sojourn.secretVolume" . | nindent 8 }}
        {{- with .Values.authorities }}
        - name: authorities
          configMap:
            name: {{ . }}
        {{- end }}
        {{- if .Values.config }}
        - name: config
          configMap:
            name: {{ .Release.Name }}-config
        {{- end }}
        {{- if $fromNode }}
        - name: zone
          emptyDir: {}
        - name: kubernetes-api
          projected:
            sources:
              - serviceAccountToken:
                  path: token
              - configMap:
                  name: kube-root-ca.crt
        {{- end }}
        {{- range $i, $name := .Values.secretFiles }}
        - name: secret-files-{{ $i }}
          secret:
            secretName: {{ $name | quote }}
            defaultMode: 0440
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  # Kubernetes rejects any change to these templates in an upgrade, including new labels.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
