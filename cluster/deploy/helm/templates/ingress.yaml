{{- if (.Values.ingress).enabled }}
{{- $url := get (.Values.config | default dict) "public-url" | default "" | urlParse }}
{{- $host := lower $url.hostname | required "ingress needs config.public-url, such as https://hooks.example.com" }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "edgerelay.name" . }}
  labels: {{- include "edgerelay.labels" . | nindent 4 }}
  {{- with .Values.ingress.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ quote . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
    - hosts: [{{ quote $host }}]
      secretName: {{ quote . }}
  {{- end }}
  rules:
    - host: {{ quote $host }}
      http:
        paths:
          - path: {{ trimSuffix "/" $url.path | default "/" | quote }}
            pathType: Prefix
            backend:
              service:
                name: {{ include "edgerelay.name" . }}
                port: {name: http}
{{- end }}
