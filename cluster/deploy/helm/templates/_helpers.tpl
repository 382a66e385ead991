{{- define "edgerelay.name" -}}
{{- if contains "edgerelay" .Release.Name }}{{ .Release.Name }}{{ else }}{{ .Release.Name }}-edgerelay{{ end }}
{{- end }}

{{- define "edgerelay.selector" -}}
app.kubernetes.io/name: edgerelay
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* The image's tag without a digest. It is empty if a digest alone names the image. */ -}}
{{- define "edgerelay.tag" -}}
{{- $tag := regexReplaceAll "(@|^sha[0-9]+:).*" (.Values.image.tag | default "") "" -}}
{{- if include "edgerelay.digest" . }}{{ $tag }}{{ else }}{{ $tag | default .Chart.AppVersion }}{{ end -}}
{{- end }}

{{- define "edgerelay.digest" -}}
{{ .Values.image.digest | default (regexFind "sha[0-9]+:.*" (toString .Values.image.tag)) }}
{{- end }}

{{- define "edgerelay.image" -}}
{{ .Values.image.repository }}
{{- with include "edgerelay.tag" . }}:{{ . }}{{ end }}
{{- with include "edgerelay.digest" . }}@{{ . }}{{ end }}
{{- end }}

{{- define "edgerelay.labels" -}}
{{ include "edgerelay.selector" . }}
app.kubernetes.io/version: {{ include "edgerelay.tag" . | trunc 63 | trimAll "-._" | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "edgerelay.secret" -}}
{{ .Values.existingSecret | default (include "edgerelay.name" .) }}
{{- end }}

{{- /* The labels that select readers. The name differs from the nodes', so that no selector of nodes matches. */ -}}
{{- define "edgerelay.readers" -}}
app.kubernetes.io/name: edgerelay-source
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- /* What all pods have in common. */ -}}
{{- define "edgerelay.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
terminationGracePeriodSeconds: 60
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 8 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 8 }}
{{- end }}
{{- end }}

{{- define "edgerelay.container" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{- /* The configuration file. What differs between pods is in the StatefulSet's arguments. */ -}}
{{- define "edgerelay.config" -}}
{{- $name := include "edgerelay.name" . -}}
{{- $config := dict "data-dir" "/data" "http-addr" ":8080" "log-format" "json" "shutdown-delay" "5s"
  "admin-key-file" "/etc/edgerelay/secret/admin.key" "join-token-file" "/etc/edgerelay/secret/join.token" -}}
{{- $_ := set $config "cluster-ca" (ternary "/certs/ca.crt" "/etc/edgerelay/secret/ca.pem" (ne .Values.certManager.issuer "")) -}}
{{- if gt (int .Values.replicas) 1 -}}
{{- $_ := set $config "join" (printf "%s-nodes:7070" $name) -}}
{{- end -}}
{{- if (.Values.inboundService).enabled -}}
{{- $_ := set $config "inbound-addr" ":8081" -}}
{{- end -}}
{{- if .Values.tls.secret -}}
{{- $_ := set $config "tls-cert" "/etc/edgerelay/tls/tls.crt" -}}
{{- $_ := set $config "tls-key" "/etc/edgerelay/tls/tls.key" -}}
{{- end -}}
{{- toYaml (merge (deepCopy .Values.config) $config) -}}
{{- end }}

{{- /* The port of inbound-addr, which config may set. It is empty if the nodes have no such address. */ -}}
{{- define "edgerelay.inboundPort" -}}
{{ get (include "edgerelay.config" . | fromYaml) "inbound-addr" | toString | regexFind "[0-9]+$" }}
{{- end }}
