{{- $replicas := int .Values.replicas }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "sojourn.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-members
  replicas: {{ $replicas }}
  # The initial members must start together to bootstrap the cluster. Upgrades still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "sojourn.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "sojourn.labels" . | nindent 8 }}
    spec:
      # Covers the preStop hook plus limits.noticeTime, limits.handoverTime and limits.drainTime.
      terminationGracePeriodSeconds: 240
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
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      # Spread the members across Kubernetes nodes where possible.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "sojourn.labels" . | nindent 14 }}
      containers:
        - name: sojourn
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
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
            {{- if gt $replicas 1 }}
            - name: SOJOURN_CLUSTER_JOIN
              value: {{ include "sojourn.members" . }}
            # Bootstrapping requires all replicas (at most 9, the limit of cluster.expect), so members
            # that are added later are too few to bootstrap a second cluster.
            - name: SOJOURN_CLUSTER_EXPECT
              value: {{ min $replicas 9 | quote }}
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
            {{- range $name, $value := .Values.settings }}
            - name: {{ $name }}
              value: {{ $value | quote }}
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
              path: /am/json/health/ready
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
      volumes:
        - name: secret
          secret:
            secretName: {{ include "sojourn.secret" . }}
            defaultMode: 0440
        {{- with .Values.authorities }}
        - name: authorities
          configMap:
            name: {{ . }}
        {{- end }}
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
