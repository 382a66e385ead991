//go:build slow

package kubetest

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

const (
	install = "helm install edgerelay cluster/deploy/helm "
	upgrade = "helm upgrade edgerelay cluster/deploy/helm --reuse-values "
	rollout = "kubectl rollout status statefulset/edgerelay"
	cli     = "kubectl exec edgerelay-0 -- edgerelay "
	restore = "--set replicas=1,restore.file=a.backup,restore.claim=backups,restore.secret=key"
)

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// manual returns the shell scripts below a heading of a page.
func (c *controlPlane) manual(page, heading string) (scripts []string) {
	c.t.Helper()
	c.t.Log(heading)
	text, err := os.ReadFile(c.root + "/relay/docs/" + page + ".md")
	must(c.t, err)

	_, section, _ := strings.Cut(string(text), "## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n##")
	for _, match := range shellBlock.FindAllStringSubmatch(section, -1) {
		scripts = append(scripts, match[1])
	}
	if scripts == nil {
		c.t.Fatalf("%s.md has no commands below %q", page, heading)
	}
	return scripts
}

// follow runs the commands of a section of the page Kubernetes.
func (c *controlPlane) follow(heading string) {
	c.t.Helper()
	c.run(c.manual("kubernetes", heading)...)
}

func (c *controlPlane) expect(script, want string) {
	c.t.Helper()
	if got := c.run(script); got != want {
		c.t.Fatalf("%s printed %q, want %q", script, got, want)
	}
}

// expectRefusal checks that a command of Helm fails with a remedy, and does not change the configuration or the
// revisions, which are Secrets.
func (c *controlPlane) expectRefusal(command, remedy string) {
	c.t.Helper()
	const versions = "kubectl get configmaps,secrets -o jsonpath='{.items[*].metadata.resourceVersion}'"
	before := c.run(versions)

	out, err := c.try(command + " --set config.retention=9d")
	if err == nil || !strings.Contains(out, remedy) {
		c.t.Fatalf("%s is not refused with %q:\n%s", command, remedy, out)
	}
	c.expect(versions, before)
}

func (c *controlPlane) publish(id string) {
	c.t.Helper()
	c.await(cli + "publish order.created --data {} --id " + id)
}

// awaitCluster waits until the cluster has a number of nodes, no partition moves, and each node lists the event.
func (c *controlPlane) awaitCluster(nodes int, event string) {
	c.t.Helper()
	c.run(rollout)
	c.await(cli + fmt.Sprintf(`cluster status > status; cat status
		test $(grep -c ^edgerelay- status) = %d
		! grep -E 'moving|unreachable' status`, nodes))
	for i := range nodes {
		c.await(fmt.Sprintf("kubectl exec edgerelay-%d -- edgerelay events list | grep %s", i, event))
	}
}

// No pod runs in this test.
func TestKubernetes_HelmUpgradesThePreviousChartAndRefusesHarmfulChanges(t *testing.T) {
	c := startControlPlane(t)
	c.run(fmt.Sprintf(`mkdir previous
		(cd %q; git archive $(sed -n 's/^PREVIOUS_RELEASE ?= //p' Makefile):cluster/deploy/helm) | tar -xC previous
		helm install edgerelay ./previous --set replicas=5,storage.size=1.1Ti`, c.root))
	const secret = "kubectl get secret edgerelay -o jsonpath={.data}"
	keys := c.run(secret)

	c.run(upgrade, upgrade+"--set storage.size=1126.4Gi")

	// A release can have a key that is not a setting, because charts before 0.4.0 accepted typos.
	c.run("echo retension >> previous/settings.txt")
	const remedy = "--reset-then-reuse-values --set config.retension=null"
	c.run("helm upgrade edgerelay ./previous --reuse-values --set config.retension=3d")
	c.expectRefusal(upgrade, remedy)
	c.run("helm upgrade edgerelay cluster/deploy/helm " + remedy)
	c.run("! kubectl get configmap edgerelay -o yaml | grep retension")

	c.run("touch smtp.password otlp.headers")
	c.follow("Secrets")
	c.follow("Ingress")
	c.follow("Placement and labels")
	c.run("kubectl get ingress edgerelay", "kubectl rollout restart statefulset/edgerelay")
	c.expect(secret, keys)

	c.expectRefusal(upgrade+"--set storage.size=2Ti", "patch pvc data-edgerelay-4")
	c.expectRefusal(upgrade+"--set storage.size=2TB", "such as 200Gi")
	c.expectRefusal(upgrade+"--set storage.size=900Gi", "Move to other disks")
	c.expectRefusal(upgrade+"--set storage.class=fast", "Move to other disks")
	c.expectRefusal(upgrade+"--set replicas=1", "cluster remove edgerelay-1 --force")
	c.expectRefusal(upgrade+restore, "needs a new release")
	c.expectRefusal("helm upgrade edgerelay cluster/deploy/helm --set storage.size=1.1Ti", "Keep replicas=5")

	c.await("kubectl annotate pod edgerelay-4 edgerelay/removed=true")
	c.expectRefusal(upgrade+"--set replicas=3", "cluster remove edgerelay-3")
	c.run(upgrade+"--set replicas=4", upgrade)

	c.run("kubectl delete statefulset edgerelay --cascade=foreground")
	c.expectRefusal(upgrade+"--set replicas=3", "data-edgerelay-3")
	c.run("helm uninstall edgerelay")
	c.expectRefusal(install, "data-edgerelay-3")
	c.expectRefusal(install+restore, "data-edgerelay-1")

	c.run("kubectl delete pvc --all", install+restore)
	c.expectRefusal(upgrade+"--set restore.file=,replicas=5", "until the restored node is ready")

	c.run("helm uninstall edgerelay", "kubectl delete secret edgerelay")
	c.installProgram()
	c.follow("Without Helm")
}

func TestKubernetes_ManualChangesNodesAndDisks(t *testing.T) {
	c := startControlPlane(t)
	c.startKubelet()
	c.follow("Install")
	c.publish("kept")

	c.run("kubectl scale statefulset edgerelay --replicas=1")
	c.await("! kubectl get pods | grep 'edgerelay-[12]'")
	c.follow("Changes that the chart refuses")
	c.awaitCluster(3, "kept")

	c.follow("Add nodes")
	c.awaitCluster(5, "kept")
	c.expectRefusal(upgrade+"--set replicas=3", "cluster remove edgerelay-4")
	c.follow("Remove nodes")
	c.awaitCluster(3, "kept")

	const pods = "kubectl get pods -o jsonpath='{.items[*].metadata.uid}'"
	const sizes = "kubectl get pvc -o jsonpath='{.items[*].spec.resources.requests.storage}'"
	before := c.run(pods)
	c.follow("Enlarge the disks")
	c.awaitCluster(3, "kept")
	c.expect(pods, before)
	c.expect(sizes, "200Gi 200Gi 200Gi")

	c.follow("Move to other disks")
	c.follow("Give a pod an empty disk")
	c.awaitCluster(3, "kept")
	c.expect(sizes, "200Gi 150Gi 200Gi")

	c.follow("Recover from a lost majority")
	c.awaitCluster(3, "kept")

	c.run(cli+"cluster remove edgerelay-2 --force", cli+"cluster remove edgerelay-1 --force")
	c.await(upgrade + "--set replicas=1")
	c.awaitCluster(1, "kept")
}

func TestKubernetes_ManualRestoresABackup(t *testing.T) {
	c := startControlPlane(t)
	c.startKubelet()
	c.follow("Install")
	c.publish("backed-up")
	c.run(c.manual("backups", "Kubernetes")[0], "kubectl wait job first-backup --for=condition=Complete --timeout=5m")
	c.run(c.manual("backups", "Kubernetes")[1])
	c.publish("too-late")

	steps := c.manual("kubernetes", "Restore a backup")
	backupName := regexp.MustCompile(`edgerelay-\S+\.backup`)
	file := backupName.FindString(c.run(steps[0]))
	c.run(backupName.ReplaceAllString(steps[1], file))
	c.run(steps[2:5]...)
	c.run(cli + "cluster status | grep paused")

	// A pod that starts again doesn't go back to the backup.
	c.publish("after-restore")
	c.run("kubectl delete pod edgerelay-0")
	c.awaitCluster(1, "after-restore")

	c.run(steps[5:]...)
	c.awaitCluster(3, "backed-up")
	c.awaitCluster(3, "after-restore")
	c.run("! "+cli+"events list | grep too-late", "! "+cli+"cluster status | grep paused")
	c.expect("kubectl get cronjob edgerelay-backup -o jsonpath={.spec.suspend}", "false")
}
