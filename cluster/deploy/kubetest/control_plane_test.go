//go:build slow

// Package kubetest runs the commands of the manual's page Kubernetes against a real API server and its controllers on
// loopback. Pods are local processes, so it needs Linux, but no root and no container runtime.
package kubetest

import (
	"crypto/rand"
	"flag"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var program = flag.String("program", "", "absolute `path` of edgerelay; by default it is built")

// patience limits every wait. Only a failing test reaches it.
const patience = 5 * time.Minute

// controlPlane is etcd, an API server and its controllers, with a shell that knows no other Kubernetes.
type controlPlane struct {
	t     *testing.T
	root  string // of the repository
	dir   string // the working directory of all commands
	url   string
	token string
}

const kubeconfig = `
current-context: test
contexts: [{name: test, context: {cluster: test, user: test, namespace: default}}]
clusters: [{name: test, cluster: {server: %q, certificate-authority: apiserver.crt}}]
users: [{name: test, user: {token: %q}}]
`

const prepareNamespace = `
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
kubectl create serviceaccount default
kubectl apply -f - <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: standard, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: example.com/test
allowVolumeExpansion: true
END`

func startControlPlane(t *testing.T) *controlPlane {
	if out, err := exec.Command("./install").CombinedOutput(); err != nil {
		t.Fatalf("install: %v\n%s", err, out)
	}

	root, err := filepath.Abs("../../..")
	must(t, err)
	port := freePort(t)
	c := &controlPlane{t: t, root: root, dir: t.TempDir(), url: "https://127.0.0.1:" + port, token: rand.Text()}
	must(t, writeFile(c.dir+"/kubeconfig", fmt.Sprintf(kubeconfig, c.url, c.token)))
	must(t, writeFile(c.dir+"/tokens", c.token+",test,test,system:masters\n"))
	must(t, os.Symlink(root+"/cluster", c.dir+"/cluster"))
	c.run("openssl genrsa -out accounts.key 2048")

	etcd := "http://127.0.0.1:" + freePort(t)
	c.serve("etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls=http://127.0.0.1:0")
	c.serve("kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--secure-port="+port,
		"--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.0.0.0/24",
		"--cert-dir=.", "--token-auth-file=tokens", "--authorization-mode=RBAC", "--service-account-issuer="+c.url,
		"--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key")
	c.await("kubectl get --raw /readyz && kubectl get namespace default")

	c.serve("kube-controller-manager", "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false",
		"--controllers=statefulset,job,garbagecollector,pvc-protection", "--flex-volume-plugin-dir=plugins")
	c.run(prepareNamespace)
	return c
}

// serve runs a server until the test ends.
func (c *controlPlane) serve(name string, args ...string) {
	var log strings.Builder
	cmd := exec.Command(c.root+"/bin/kubernetes/bin/"+name, args...)
	cmd.Dir = c.dir
	cmd.Env = []string{}
	cmd.Stderr = &log
	must(c.t, cmd.Start())

	c.t.Cleanup(func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
		if c.t.Failed() {
			c.t.Logf("%s:\n%s", name, tail(log.String()))
		}
	})
}

// prelude replaces the commands that need Docker or a real kubelet. The type kubelet writes the files in pods.
const prelude = `
docker() { :; }
kubectl() {
	case $1 in
	exec) bash "pods/$2.exec" "${@:4}" ;;
	logs) cat "pods/$2.log" ;;
	*) command kubectl "$@" ;;
	esac
}
`

// try runs a script until its first error, and returns its output.
func (c *controlPlane) try(script string) (string, error) {
	// Unlike a context, timeout ends the script's children too.
	cmd := exec.Command("timeout", fmt.Sprint(patience.Seconds()), "bash", "-ec", prelude+script)
	cmd.Dir = c.dir
	path := strings.Join([]string{c.dir, c.root + "/bin/kubernetes/bin", c.root + "/bin", os.Getenv("PATH")}, ":")
	cmd.Env = []string{"HOME=" + c.dir, "KUBECONFIG=" + c.dir + "/kubeconfig", "PATH=" + path}

	out, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(out)), err
}

// run runs scripts that must succeed, and returns the output of the last one.
func (c *controlPlane) run(scripts ...string) (out string) {
	c.t.Helper()
	for _, script := range scripts {
		var err error
		out, err = c.try(script)
		if err != nil {
			c.t.Fatalf("%s\n%v\n%s", script, err, out)
		}
	}
	return out
}

// await repeats a script until it succeeds.
func (c *controlPlane) await(script string) {
	c.t.Helper()
	deadline := time.Now().Add(patience)
	for time.Now().Before(deadline) {
		if _, err := c.try(script); err == nil {
			return
		}
		time.Sleep(time.Second)
	}
	c.run(script)
}

// installProgram puts edgerelay on the path of scripts.
func (c *controlPlane) installProgram() {
	if *program != "" {
		must(c.t, os.Symlink(*program, c.dir+"/edgerelay"))
		return
	}

	if out, err := exec.Command("make", "-C", c.root, "build", "OUT="+c.dir+"/edgerelay").CombinedOutput(); err != nil {
		c.t.Fatalf("make build: %v\n%s", err, out)
	}
}

func freePort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer l.Close()
	return fmt.Sprint(l.Addr().(*net.TCPAddr).Port)
}

func writeFile(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(text), 0o640)
}

func tail(log string) string { return log[max(0, len(log)-2000):] }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
