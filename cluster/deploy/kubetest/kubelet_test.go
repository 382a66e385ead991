//go:build slow

package kubetest

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"
)

const pollInterval = 500 * time.Millisecond

type object = map[string]any

type metadata struct {
	Name, UID, DeletionTimestamp string
}

// kubelet does the work of the scheduler, the kubelet and the storage driver. Each pod has a goroutine.
type kubelet struct {
	*controlPlane
	client *http.Client
	// Each node has its own loopback address with these ports.
	httpPort, clusterPort string
}

// startKubelet runs pods until the test ends.
func (c *controlPlane) startKubelet() {
	c.installProgram()
	must(c.t, os.Mkdir(c.dir+"/pods", 0o700))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(c.run("cat apiserver.crt")))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}
	k := &kubelet{c, &http.Client{Transport: transport, Timeout: time.Minute}, freePort(c.t), freePort(c.t)}

	var running sync.WaitGroup
	running.Go(func() { k.watchPods(c.t.Context(), &running) })
	c.t.Cleanup(func() {
		running.Wait()
		if !c.t.Failed() {
			return
		}

		logs, _ := filepath.Glob(c.dir + "/pods/*.log")
		for _, path := range logs {
			log, _ := os.ReadFile(path)
			c.t.Logf("%s:\n%s", filepath.Base(path), tail(string(log)))
		}
	})
}

// watchPods starts new pods and stops deleted ones. After an error, it tries again in the next round.
func (k *kubelet) watchPods(ctx context.Context, running *sync.WaitGroup) {
	stops := map[string]context.CancelFunc{} // by UID
	for ; ctx.Err() == nil; time.Sleep(pollInterval) {
		var pods struct{ Items []*pod }
		if err := k.call("GET", "pods", nil, &pods); err != nil {
			k.t.Log(err)
		}

		for _, p := range pods.Items {
			if stop := stops[p.Metadata.UID]; stop != nil {
				if p.Metadata.DeletionTimestamp != "" {
					stop()
				}
				continue
			}

			if err := k.schedule(p); err != nil {
				k.t.Logf("%s is pending: %v", p.Metadata.Name, err)
				continue
			}
			podCtx, stop := context.WithCancel(ctx)
			stops[p.Metadata.UID] = stop
			running.Go(func() { k.runPod(podCtx, p) })
		}
	}
}

// schedule prepares a pod's volumes and binds it to a machine. From then on, its claims can't disappear.
func (k *kubelet) schedule(p *pod) error {
	p.volumeDirs = map[string]string{}
	for _, v := range p.Spec.Volumes {
		dir, err := k.prepareVolume(p, v)
		if err != nil {
			return err
		}
		p.volumeDirs[v.Name] = dir
	}

	binding := object{"metadata": object{"name": p.Metadata.Name}, "target": object{"name": "machine"}}
	return k.call("POST", "pods/"+p.Metadata.Name+"/binding", binding, nil)
}

// prepareVolume returns the directory with a volume's files.
func (k *kubelet) prepareVolume(p *pod, v volume) (string, error) {
	dir := filepath.Join(k.dir, "volumes", p.Metadata.UID, v.Name)
	var files struct{ Data map[string]string }
	var err error
	switch {
	case v.PersistentVolumeClaim.ClaimName != "":
		return k.bindClaim(v.PersistentVolumeClaim.ClaimName)
	case v.ConfigMap.Name != "":
		err = k.call("GET", "configmaps/"+v.ConfigMap.Name, nil, &files)
		for name, text := range files.Data {
			files.Data[name] = k.localize(p, p.Spec.Containers[0], text)
		}
	case v.Secret.SecretName != "":
		files.Data, err = k.secret(v.Secret.SecretName)
	}
	if err != nil {
		return "", err
	}

	for name, text := range files.Data {
		if err := writeFile(filepath.Join(dir, name), text); err != nil {
			return "", err
		}
	}
	return dir, os.MkdirAll(dir, 0o700)
}

// bindClaim returns the directory of a claim. A new claim with an old name gets a new directory.
func (k *kubelet) bindClaim(name string) (string, error) {
	var claim struct{ Metadata metadata }
	bound := object{"status": object{"phase": "Bound"}}
	if err := k.call("PATCH", "persistentvolumeclaims/"+name+"/status", bound, &claim); err != nil {
		return "", err
	}
	if claim.Metadata.DeletionTimestamp != "" {
		return "", fmt.Errorf("the claim %s is being deleted", name)
	}

	dir := filepath.Join(k.dir, "claims", claim.Metadata.UID)
	return dir, os.MkdirAll(dir+"/lost+found", 0o700)
}

func (k *kubelet) secret(name string) (map[string]string, error) {
	var secret struct{ Data map[string][]byte }
	err := k.call("GET", "secrets/"+name, nil, &secret)

	texts := map[string]string{}
	for key, value := range secret.Data {
		texts[key] = string(value)
	}
	return texts, err
}

// call sends a request to the API server. The path starts with a resource of the default namespace.
func (k *kubelet) call(method, path string, body object, result any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	request, err := http.NewRequest(method, k.url+"/api/v1/namespaces/default/"+path, bytes.NewReader(text))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+k.token)
	if method == "PATCH" {
		request.Header.Set("Content-Type", "application/merge-patch+json")
	}

	response, err := k.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	text, err = io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusBadRequest {
		return fmt.Errorf("%s %s: %s", method, path, text)
	}
	if err != nil || result == nil {
		return err
	}
	return json.Unmarshal(text, result)
}
