# Routes HTTP requests to any ready member.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  {{- include "sojourn.metadata" (dict "labels" (include "sojourn.labels" .) "extra" .Values.service) | nindent 2 }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "sojourn.labels" . | nindent 4 }}
  ports:
    - name: http
      port: {{ .Values.service.port }}
      targetPort: http
---
# Headless Service for member discovery, which must work before the members are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-members
  {{- include "sojourn.metadata" (dict "labels" (include "sojourn.labels" .) "extra" .Values.membersService) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "sojourn.labels" . | nindent 4 }}
  ports:
    - name: cluster
      port: 7946
    - name: cluster-udp
      port: 7946
      protocol: UDP
