//go:build linux && e2e

package deploy

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

//go:generate ./install
//go:generate ./render kubernetes.yaml

// helm runs a command of Helm and returns its output. The script install provides the program.
func helm(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command("../../bin/helm", args...)
	var out, problems bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &problems
	if err := cmd.Run(); err != nil {
		t.Fatalf("helm %v: %v\n%s%s", args, err, out.String(), problems.String())
	}
	return out.String()
}

// render returns the chart's manifests.
func render(t *testing.T, args ...string) string {
	t.Helper()
	return helm(t, append([]string{"template", "edgerelay", "helm"}, args...)...)
}

// reader returns the options that a reader needs, for --set.
func reader(name, kind string) string {
	return strings.ReplaceAll("@kind="+kind+",@dsnSecret.name=reader,@dsnSecret.key=dsn,@keySecret.name=reader,@keySecret.key=key,",
		"@", "readers."+name+".")
}

// extras returns options for extra variables and volumes, for --set. The nodes' options have no prefix.
func extras(prefix string) string {
	return strings.ReplaceAll("@extraEnv[0].name=@env,@extraEnv[0].value=a,@extraEnvFrom[0].secretRef.name=@from,"+
		"@extraVolumes[0].name=@volume,@extraVolumes[0].secret.secretName=a,"+
		"@extraVolumeMounts[0].name=@volume,@extraVolumeMounts[0].mountPath=/@mount,", "@", prefix)
}

// Options for --set.
const (
	restore  = "replicas=1,restore.file=a.backup,restore.claim=backups,restore.secret=key,"
	ingress  = "ingress.enabled=true,ingress.tlsSecret=tls,config.public-url=https://Example.com:8443/hooks/,"
	inbound  = "inboundService.enabled=true,config.inbound-url=https://in.example.com,"
	affinity = "affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=rack,"
)

// Kubernetes and Helm accept the chart with all its options.
func TestE2E_ChartIsValid(t *testing.T) {
	monitoring := schema(t, "github.com/prometheus-operator/prometheus-operator@v0.93.0",
		"example/prometheus-operator-crd/monitoring.coreos.com_")
	for _, options := range []string{
		"",
		"replicas=1,backup.claim=backups",
		restore + ingress + inbound + affinity + "podLabels.team=shop,certManager.issuer=ca",
		"replicas=5,config.retention=3d,tls.secret=tls,storage.class=fast,image.pullSecrets={registry},priorityClassName=high",
		"existingSecret=mine,certManager.issuer=ca,serviceMonitor.enabled=true,tls.secret=tls," +
			"backup.claim=backups,backup.files[0].configMap.name=ca,backup.upload.image=rclone,nodeSelector.a=b",
		reader("shop", "postgres") + reader("orders", "kafka") + "serviceMonitor.enabled=true,podAnnotations.a=b," +
			"readers.orders.args={--topic=orders},readers.orders.replicas=2,readers.orders.resources.limits.memory=1Gi," +
			"readers.orders.files[0].configMap.name=ca," + extras("") + extras("readers.shop.") + extras("readers.orders."),
		// With --reuse-values, an upgrade has no defaults for values that the installed chart lacks.
		"restore=null,ingress=null,inboundService=null,affinity=null,podLabels=null," +
			"readers=null,backup=null,image.digest=null," +
			"extraEnv=null,extraEnvFrom=null,extraVolumes=null,extraVolumeMounts=null",
	} {
		helm(t, "lint", "--strict", "--set="+options, "helm")
		validate(t, render(t, "--set="+options), "kubernetes", "1.37",
			monitoring+"servicemonitors.yaml", monitoring+"podmonitors.yaml")
	}
}

// Readers change none of the nodes' objects. The nodes' services and disruption budget don't select their pods.
func TestE2E_ChartKeepsReadersApart(t *testing.T) {
	const options = "--set=existingSecret=mine,serviceMonitor.enabled=true,"
	all := render(t, options+reader("shop", "postgres"))
	for object := range strings.SplitSeq(render(t, options), "---\n") {
		if !strings.Contains(all, strings.TrimSpace(object)) {
			t.Errorf("a reader changes this object:\n%s", object)
		}
	}
	var pod, nodes map[string]string
	field(t, all, "Deployment", "$.spec.template.metadata.labels", &pod)
	field(t, all, "Service", "$.spec.selector", &nodes) // all objects of the nodes have this selector
	for label, value := range nodes {
		if pod[label] != value {
			return
		}
	}
	t.Errorf("the selector %v matches a reader's labels %v", nodes, pod)
}

// Nodes and readers get their own variables and volumes, and the same tolerations. Tainted machines don't count when
// the nodes are spread.
func TestE2E_ChartPassesOptionsToPods(t *testing.T) {
	all := render(t, "--set=tolerations[0].key=dedicated,serviceMonitor.enabled=true,"+
		reader("shop", "postgres")+extras("")+extras("readers.shop."))
	expect := func(kind, path, want string) {
		t.Helper()
		var got []string
		if field(t, all, kind, path, &got); !strings.HasSuffix(" "+strings.Join(got, " "), " "+want) {
			t.Errorf("%s of the %s is %q, want %q at the end", path, kind, got, want)
		}
	}
	const pod = "$.spec.template.spec."
	for kind, prefix := range map[string]string{"StatefulSet": "", "Deployment": "readers.shop."} {
		expect(kind, pod+"containers[0].env[*].name", prefix+"env")
		expect(kind, pod+"containers[0].envFrom[*].secretRef.name", prefix+"from")
		expect(kind, pod+"containers[0].volumeMounts[*].mountPath", "/"+prefix+"mount")
		expect(kind, pod+"volumes[*].name", prefix+"volume")
		expect(kind, pod+"tolerations[*].key", "dedicated")
	}
	expect("StatefulSet", pod+"topologySpreadConstraints[*].nodeTaintsPolicy", "Honor Honor")
	expect("PodMonitor", "$.spec.podMetricsEndpoints[0].relabelings[*].replacement", "edgerelay-nodes")
}

func TestE2E_ChartPassesLabelsToAllPodsAndAffinityToNodes(t *testing.T) {
	all := render(t, "--set=podLabels.team=shop,backup.claim=backups,"+affinity+reader("shop", "postgres"))

	expectField(t, all, "StatefulSet", "$.spec.template.metadata.labels.team", "shop")
	expectField(t, all, "Deployment", "$.spec.template.metadata.labels.team", "shop")
	expectField(t, all, "CronJob", "$.spec.jobTemplate.spec.template.metadata.labels.team", "shop")
	expectField(t, all, "StatefulSet", "$.spec.template.spec."+strings.TrimSuffix(affinity, "=rack,"), "rack")
	if strings.Count(all, "team: shop") != 3 || strings.Count(all, "affinity:") != 1 {
		t.Errorf("the label or the affinity is in other places too:\n%s", all)
	}
}

func TestE2E_ChartPassesThePublicURLToTheIngress(t *testing.T) {
	all := render(t, "--set="+ingress)

	expectField(t, all, "Ingress", "$.spec.tls[0].hosts[0]", "example.com")
	expectField(t, all, "Ingress", "$.spec.rules[0].host", "example.com")
	expectField(t, all, "Ingress", "$.spec.rules[0].http.paths[0].path", "/hooks")
}

func TestE2E_ChartKeepsTheAPIOffTheInboundService(t *testing.T) {
	all := render(t, "--set=inboundService.type=LoadBalancer,"+inbound)

	var targets []string
	field(t, all, "Service", "$.spec.ports[*].targetPort", &targets)
	if strings.Join(targets, " ") != "inbound" || strings.Count(all, "LoadBalancer") != 1 {
		t.Errorf("not only the inbound port is public:\n%s", all)
	}

	expectField(t, all, "Service", "$.spec.type", "LoadBalancer")
	expectField(t, all, "NetworkPolicy", "$.spec.ingress[1].ports[0].port", "inbound")
	if !strings.Contains(all, "inbound-addr: :8081") || !strings.Contains(all, "{name: inbound, containerPort: 8081}") {
		t.Errorf("the nodes don't listen on the port inbound:\n%s", all)
	}
}

func TestE2E_ChartOpensThePortOfAnOwnInboundAddress(t *testing.T) {
	for _, service := range []string{inbound, ""} {
		all := render(t, "--set="+service+"config.inbound-addr=0.0.0.0:9000")

		expectField(t, all, "StatefulSet", "$.spec.template.spec.containers[0].ports[2].containerPort", "9000")
		expectField(t, all, "NetworkPolicy", "$.spec.ingress[1].ports[0].port", "inbound")
	}
}

func TestE2E_ChartKeepsReadersAndBackupsOffDuringARestore(t *testing.T) {
	all := render(t, "--set=backup.claim=backups,"+restore+reader("shop", "postgres"))

	expectField(t, all, "Deployment", "$.spec.replicas", "0")
	expectField(t, all, "CronJob", "$.spec.suspend", "true")
}

func TestE2E_ChartRestoresWithEitherKey(t *testing.T) {
	for options, want := range map[string][2]string{
		"restore.secret=mine":                         {"--secret-key=", `secretName: "mine"`},
		"restore.secret=,restore.adminKeySecret=mine": {"--admin-key-file=", `secretName: "mine"`},
		"restore.secret=,existingSecret=ours":         {"--admin-key-file=", `secretName: "ours"`},
	} {
		all := render(t, "--set="+restore+options)
		if !strings.Contains(all, want[0]) || !strings.Contains(all, want[1]) {
			t.Errorf("%s: the manifests lack one of %q", options, want)
		}
	}
}

func TestE2E_ChartFoundsAClusterOnlyWithAllPods(t *testing.T) {
	three := render(t, "--set=replicas=3")
	five := render(t, "--set=replicas=5")
	if !strings.Contains(five, "bootstrap-expect: 5") {
		t.Error("three of five pods can found a cluster")
	}

	_, checksum, _ := strings.Cut(three, "checksum/config: ")
	checksum, _, _ = strings.Cut(checksum, "\n")
	if !strings.Contains(five, "checksum/config: "+checksum+"\n") {
		t.Error("adding nodes restarts the others")
	}
}

func TestE2E_ChartNamesMistakesInValues(t *testing.T) {
	for options, want := range map[string]string{
		"config.retension=3d":                  "config.retension is not a setting",
		"config.oidc-client-id=123":            "oidc-client-id must be text",
		`podLabels.app\.kubernetes\.io/name=a`: "the chart sets that label",
		"ingress.enabled=true":                 "ingress needs config.public-url",
		"inboundService.enabled=true":          "inboundService needs config.inbound-url",
		"replicas=1,certManager.issuer=ca":     "certManager needs 3 replicas",
		restore + "replicas=3":                 "restore.file needs replicas=1",
		restore + "restore.claim=":             "restore.claim must name",
	} {
		out, err := exec.Command("../../bin/helm", "template", "helm", "--set="+options).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("%s is not refused with %q:\n%s", options, want, out)
		}
	}
}

func TestE2E_ChartUploadsAfterTheBackup(t *testing.T) {
	all := render(t, "--set=backup.claim=mine,backup.keep=3,backup.args={-ojson},backup.upload.image=rclone")
	for path, want := range map[string]string{
		"initContainers[0].args":                  "cluster backup --dir=/backups --keep=3 -ojson",
		"containers[*].image":                     "rclone",
		"containers[0].volumeMounts[*].mountPath": "/backups /etc/edgerelay/files",
	} {
		var got []string
		if field(t, all, "CronJob", "$.spec.jobTemplate.spec.template.spec."+path, &got); strings.Join(got, " ") != want {
			t.Errorf("%s is %q, want %q", path, got, want)
		}
	}
}

// All containers use the image's tag and digest. The label of the version is valid for any tag.
func TestE2E_ChartNamesTheImage(t *testing.T) {
	digest, long := "sha256:"+strings.Repeat("a", 64), strings.Repeat("b", 61)
	for _, c := range []struct{ option, image, label string }{
		{"--set=image.digest=" + digest, "@" + digest, ""},
		{"--set=image.tag=" + digest, "@" + digest, ""},
		{"--set=image.tag=1.0@" + digest, ":1.0@" + digest, "1.0"},
		{"--set=image.tag=1.0@sha256:old,image.digest=" + digest, ":1.0@" + digest, "1.0"},
		{"--set=image.tag=_" + long + "-rc", ":_" + long + "-rc", long},
		{"--set-string=image.tag=0123456", ":0123456", "0123456"},
	} {
		all := render(t, c.option, "--set="+reader("shop", "postgres"))
		if n := strings.Count(all, " image: edgerelay"+c.image+"\n"); n != 3 {
			t.Errorf("%s: %d of 3 containers have the image edgerelay%s", c.option, n, c.image)
		}
		if !strings.Contains(all, `app.kubernetes.io/version: "`+c.label+`"`) {
			t.Errorf("%s: the label of the version is not %q", c.option, c.label)
		}
	}
	// YAML reads this hash of a commit as the octal number 42798, which is another tag.
	cmd := exec.Command("../../bin/helm", "template", "helm", "--values=-")
	cmd.Stdin = strings.NewReader("image: {tag: 0123456}")
	if out, _ := cmd.CombinedOutput(); !bytes.Contains(out, []byte("'/image/tag': got number, want string")) {
		t.Errorf("a tag that is a number is not refused:\n%s", out)
	}
}

func expectField(t *testing.T, manifests, kind, path, want string) {
	t.Helper()
	var got string
	field(t, manifests, kind, path, &got)
	if got != want {
		t.Errorf("%s of the %s is %q, want %q", path, kind, got, want)
	}
}

// field reads a field of the first object of a kind.
func field(t *testing.T, manifests, kind, path string, value any) {
	t.Helper()
	_, object, _ := strings.Cut(manifests, "\nkind: "+kind+"\n")
	object, _, _ = strings.Cut(object, "\n---\n")

	var root any
	if err := yaml.Unmarshal([]byte(object), &root); err != nil {
		t.Fatalf("the %s: %v", kind, err)
	}

	steps := strings.FieldsFunc(path, func(r rune) bool { return strings.ContainsRune("$.[]", r) })
	found := follow(root, steps)
	if found == nil {
		t.Fatalf("the %s has no %s", kind, path)
	}

	text, err := yaml.Marshal(found)
	if err == nil {
		err = yaml.Unmarshal(text, value)
	}
	if err != nil {
		t.Fatalf("%s of the %s: %v", path, kind, err)
	}
}

// follow returns the value at the end of the steps, or nil. A step is a key, an index, or * for all items of a list.
func follow(value any, steps []string) any {
	if len(steps) == 0 {
		return value
	}
	if object, ok := value.(map[string]any); ok {
		return follow(object[steps[0]], steps[1:])
	}

	list, _ := value.([]any)
	if steps[0] == "*" {
		var all []any
		for _, item := range list {
			all = append(all, follow(item, steps[1:]))
		}
		return all
	}

	i, err := strconv.Atoi(steps[0])
	if err != nil || i >= len(list) {
		return nil
	}
	return follow(list[i], steps[1:])
}

func TestE2E_ManifestsAreCurrent(t *testing.T) {
	fresh := filepath.Join(t.TempDir(), "kubernetes.yaml")
	if out, err := exec.Command("./render", fresh).CombinedOutput(); err != nil {
		t.Fatalf("render: %v\n%s", err, out)
	}

	if read(t, "kubernetes.yaml") != read(t, fresh) {
		t.Error("kubernetes.yaml is outdated: run go generate -tags e2e ./cluster/deploy")
	}
}
