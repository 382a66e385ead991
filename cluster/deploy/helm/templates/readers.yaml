{{- $name := include "edgerelay.name" . }}
{{- range $reader, $_ := .Values.readers }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-source-{{ $reader }}
  labels: {{- include "edgerelay.labels" $ | nindent 4 }}
spec:
  {{- /* A restore may be a trial, which must not take events from the real cluster. */}}
  replicas: {{ if ($.Values.restore).file }}0{{ else }}{{ dig "replicas" 1 . }}{{ end }}
  # A reader with a wrong password or key ends within this time. An upgrade then keeps the old pod.
  minReadySeconds: 15
  selector:
    matchLabels:
      {{- include "edgerelay.readers" $ | nindent 6 }}
      reader: {{ quote $reader }}
  template:
    metadata:
      labels:
        {{- include "edgerelay.readers" $ | nindent 8 }}
        reader: {{ quote $reader }}
        {{- with $.Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $.Values.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "edgerelay.pod" $ | nindent 6 }}
      containers:
        - name: reader
          image: {{ include "edgerelay.image" $ }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args: {{ concat (list "source" .kind "--log-format=json") (.args | default list) | toJson }}
          env:
            - name: EDGERELAY_SERVER
              value: http{{ if $.Values.tls.secret }}s{{ end }}://{{ $name }}:{{ $.Values.service.port }}
            - name: EDGERELAY_API_KEY
              valueFrom: {secretKeyRef: {{ toJson .keySecret }}}
            - name: EDGERELAY_SOURCE_DSN
              valueFrom: {secretKeyRef: {{ toJson .dsnSecret }}}
            - name: EDGERELAY_SOURCE_METRICS_ADDR
              value: ":9464"
            {{- with .extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 9464}
          {{- include "edgerelay.container" $ | nindent 10 }}
          {{- with .resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- else }}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 512Mi}
          {{- end }}
          {{- if or .files .extraVolumeMounts }}
          volumeMounts:
          {{- end }}
            {{- if .files }}
            - {name: files, mountPath: /etc/edgerelay/files, readOnly: true}
            {{- end }}
            {{- with .extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      {{- if or .files .extraVolumes }}
      volumes:
      {{- end }}
        {{- with .files }}
        - name: files
          projected: {defaultMode: 0440, sources: {{ toJson . }}}
        {{- end }}
        {{- with .extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
{{- end }}
