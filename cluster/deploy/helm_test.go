//go:build linux && e2e

package deploy

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

var rewrite = flag.Bool("rewrite", false, "write kubernetes.yaml from the chart")

// helm runs a command of Helm and returns its output.
func helm(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.Command("go", append([]string{"run", "helm.sh/helm/v4/cmd/helm@v4.3.2"}, args...)...)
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

// Kubernetes and Helm accept the chart with all its options.
func TestChartIsValid(t *testing.T) {
	monitoring := schema(t, "github.com/prometheus-operator/prometheus-operator@v0.93.0",
		"example/prometheus-operator-crd/monitoring.coreos.com_")
	for _, options := range []string{
		"",
		"replicas=1",
		"replicas=5,config.retention=3d,tls.secret=tls,storage.class=fast,image.pullSecrets={registry},priorityClassName=high",
		"existingSecret=mine,certManager.issuer=ca,serviceMonitor.enabled=true,tls.secret=tls",
		reader("shop", "postgres") + reader("orders", "kafka") + "serviceMonitor.enabled=true,podAnnotations.a=b," +
			"readers.orders.args={--topic=orders},readers.orders.replicas=2,readers.orders.resources.limits.memory=1Gi," +
			"readers.orders.files[0].configMap.name=ca",
	} {
		helm(t, "lint", "--strict", "--set="+options, "helm")
		validate(t, render(t, "--set="+options), "kubernetes", "1.37",
			monitoring+"servicemonitors.yaml", monitoring+"podmonitors.yaml")
	}
}

// Readers change none of the nodes' objects. The nodes' services and disruption budget don't select their pods.
func TestChartKeepsReadersApart(t *testing.T) {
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

// field reads a field of the first object of a kind.
func field(t *testing.T, manifests, kind, path string, value any) {
	t.Helper()
	_, object, _ := strings.Cut(manifests, "\nkind: "+kind+"\n")
	object, _, _ = strings.Cut(object, "\n---\n")
	p, err := yaml.PathString(path)
	if err == nil {
		err = p.Read(strings.NewReader(object), value)
	}
	if err != nil {
		t.Fatalf("%s of the %s: %v", path, kind, err)
	}
}

// kubernetes.yaml is what the chart renders, without the secret, which each cluster needs its own of.
func TestManifestsAreCurrent(t *testing.T) {
	want := "# Rendered from the chart in helm. Do not edit.\n" + render(t, "--set=existingSecret=edgerelay")
	want = strings.ReplaceAll(want, "managed-by: Helm", "managed-by: kubectl")
	if *rewrite {
		if err := os.WriteFile("kubernetes.yaml", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if read(t, "kubernetes.yaml") != want {
		t.Error("kubernetes.yaml is outdated: run go test -tags e2e -run TestManifestsAreCurrent ./cluster/deploy -rewrite")
	}
}
