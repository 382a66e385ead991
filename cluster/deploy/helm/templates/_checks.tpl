{{- /*
These checks run while Helm renders the chart, so a refused upgrade changes nothing. Without a connection to Kubernetes,
lookup finds nothing, and only the values are checked.
*/ -}}
{{- define "edgerelay.check" -}}
  {{- $name := include "edgerelay.name" . }}
  {{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $kubectl := print "kubectl -n " .Release.Namespace }}
  {{- $context := dict "Values" .Values "Release" .Release "name" $name "installed" $installed "kubectl" $kubectl }}

  {{- include "edgerelay.checkValues" . }}
  {{- if $installed }}
    {{- include "edgerelay.checkRestore" $context }}
    {{- include "edgerelay.checkStorage" $context }}
  {{- end }}
  {{- if dig "spec" "replicas" 0 $installed }}
    {{- include "edgerelay.checkRemovedPods" $context }}
  {{- else }}
    {{- include "edgerelay.checkUnusedClaims" $context }}
  {{- end }}
{{- end }}

{{- /* Fails with a list of lines. */ -}}
{{- define "edgerelay.refuse" -}}
  {{- fail (print "\n" (join "\n" .)) }}
{{- end }}

{{- define "edgerelay.checkValues" -}}
  {{- $settings := regexFindAll "(?m)^[a-z0-9-]+" (.Files.Get "settings.txt") -1 }}
  {{- range $key, $_ := .Values.config }}
    {{- if not (has $key $settings) }}
      {{- include "edgerelay.refuse" (list
        (printf "config.%s is not a setting, so the nodes would not start. See settings.txt in the chart." $key)
        (printf "If the release already has it, upgrade with --reset-then-reuse-values --set config.%s=null." $key)) }}
    {{- end }}
  {{- end }}

  {{- if not (kindIs "string" (get (.Values.config | default dict) "oidc-client-id" | default "")) }}
    {{- fail "config.oidc-client-id must be text, because Helm rounds long numbers. Use quotes or --set-string" }}
  {{- end }}

  {{- $ownLabels := include "edgerelay.labels" . | fromYaml }}
  {{- range $key, $_ := .Values.podLabels }}
    {{- if or (hasKey $ownLabels $key) (eq $key "reader") }}
      {{- fail (printf "podLabels must not have %s, because the chart sets that label" $key) }}
    {{- end }}
  {{- end }}

  {{- $single := eq (int .Values.replicas) 1 }}
  {{- if (.Values.restore).file }}
    {{- if not $single }}
      {{- fail "restore.file needs replicas=1. When that node is ready, use --set restore.file=,replicas=3" }}
    {{- end }}
  {{- else if and .Values.certManager.issuer $single }}
    {{- fail "certManager needs 3 replicas or more" }}
  {{- end }}
{{- end }}

{{- /* A restore starts with a new release. If it ended before its node is ready, an empty cluster could form. */ -}}
{{- define "edgerelay.checkRestore" -}}
  {{- $restoring := false }}
  {{- range .installed.spec.template.spec.initContainers }}
    {{- $restoring = or $restoring (eq .name "restore") }}
  {{- end }}

  {{- $file := (.Values.restore).file }}
  {{- if and $file (not $restoring) }}
    {{- include "edgerelay.refuse" (list
      "restore.file needs a new release with empty disks, but this release already has a cluster."
      "Install the chart under another name, or follow \"Restore a backup\" on the manual's page Kubernetes.") }}
  {{- end }}
  {{- if and $restoring (not $file) (not .installed.status.readyReplicas) }}
    {{- include "edgerelay.refuse" (list
      "restore.file must stay until the restored node is ready. To give up, uninstall the release. To see the progress:"
      (printf "  %s logs %s-0 -c restore" .kubectl .name)) }}
  {{- end }}
{{- end }}

{{- /* Kubernetes refuses a new template of claims too, but only after Helm has changed the other objects. */ -}}
{{- define "edgerelay.checkStorage" -}}
  {{- $claim := (first .installed.spec.volumeClaimTemplates).spec }}
  {{- $oldSize := $claim.resources.requests.storage }}
  {{- $newSize := .Values.storage.size }}
  {{- $growth := subf (include "edgerelay.bytes" $newSize) (include "edgerelay.bytes" $oldSize) }}
  {{- $oldClass := $claim.storageClassName | default "" }}
  {{- $newClass := .Values.storage.class | default "" }}

  {{- if or (lt $growth 0.0) (ne $oldClass $newClass) }}
    {{- include "edgerelay.refuse" (list
      (printf "Disks can't shrink or change their class. Keep storage.size=%s and storage.class=%q," $oldSize $oldClass)
      "or follow \"Move to other disks\" on the manual's page Kubernetes.") }}
  {{- end }}
  {{- if gt $growth 0.0 }}
    {{- $lines := list (printf "An upgrade alone can't change storage.size from %s to %s." $oldSize $newSize)
      "Run these commands, which leave the pods running. Then repeat the upgrade." }}
    {{- $patch := printf `{"spec":{"resources":{"requests":{"storage":%q}}}}` $newSize }}
    {{- range until (int .installed.spec.replicas) }}
      {{- $lines = append $lines (printf "  %s patch pvc data-%s-%d -p '%s'" $.kubectl $.name . $patch) }}
    {{- end }}
    {{- $lines = append $lines (printf "  %s delete statefulset %s --cascade=orphan" .kubectl .name) }}
    {{- include "edgerelay.refuse" $lines }}
  {{- end }}
{{- end }}

{{- /* The bytes of a quantity. Sizes can't be compared as text, because Kubernetes stores 1.5Ti as 1536Gi. */ -}}
{{- define "edgerelay.bytes" -}}
  {{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15
    "Ki" 0x1p10 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 }}
  {{- $number := regexFind "^[0-9.]+([eE][0-9]+)?" . }}
  {{- $factor := get $factors (trimPrefix $number .) }}
  {{- if not (and $number $factor) }}
    {{- fail (printf "storage.size must be a size such as 200Gi, not %q" .) }}
  {{- end }}
  {{- mulf $number $factor | ceil | int64 }}
{{- end }}

{{- /* A pod may go only after its node was removed from the cluster. Such a node always exits with code 3. */ -}}
{{- define "edgerelay.checkRemovedPods" -}}
  {{- $replicas := int .Values.replicas }}
  {{- $commands := list }}
  {{- range $ordinal := untilStep $replicas (int .installed.spec.replicas) 1 }}
    {{- $node := printf "%s-%d" $.name $ordinal }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace $node }}
    {{- $removed := eq (dig "metadata" "annotations" "edgerelay/removed" "" $pod) "true" }}
    {{- range dig "status" "containerStatuses" list $pod }}
      {{- $exit := .state.terminated | default (.lastState).terminated }}
      {{- if and (eq .name "edgerelay") (not .ready) (eq (int ($exit).exitCode) 3) }}
        {{- $removed = true }}
      {{- end }}
    {{- end }}

    {{- if not $removed }}
      {{- $command := printf "  %s exec %s-0 -- edgerelay cluster remove %s" $.kubectl $.name $node }}
      {{- $commands = prepend $commands (print $command (ternary " --force" "" (lt $ordinal 3))) }}
    {{- end }}
  {{- end }}

  {{- if $commands }}
    {{- include "edgerelay.refuse" (list
      (printf "replicas=%d would stop members of the cluster, and partitions could lose their majority." $replicas)
      (printf "Keep replicas=%d, or remove these nodes and wait until they have exited:" (int .installed.spec.replicas))
      (join "\n" $commands)
      "If a pod can't run, and edgerelay cluster status doesn't list its node, mark it instead:"
      (printf "  %s annotate pod NAME edgerelay/removed=true" .kubectl)) }}
  {{- end }}
{{- end }}

{{- /* Without a running StatefulSet, as after helm uninstall, only the claims show which nodes the cluster has. */ -}}
{{- define "edgerelay.checkUnusedClaims" -}}
  {{- $replicas := int .Values.replicas }}
  {{- $unused := list }}
  {{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
    {{- $isOwn := regexMatch (printf "^data-%s-[0-9]+$" (regexQuoteMeta $.name)) .metadata.name }}
    {{- if and $isOwn (ge (regexFind "[0-9]+$" .metadata.name | atoi) $replicas) }}
      {{- $unused = append $unused .metadata.name }}
    {{- end }}
  {{- end }}

  {{- if $unused }}
    {{- include "edgerelay.refuse" (list
      (printf "replicas=%d leaves out nodes that still have claims: %s." $replicas (join ", " $unused))
      "Set replicas to the number of nodes that the cluster had."
      "Delete these claims only if their nodes were removed, or if a backup replaces the whole cluster.") }}
  {{- end }}
{{- end }}
