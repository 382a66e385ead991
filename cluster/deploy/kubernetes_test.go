//go:build linux && e2e

package deploy

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/netip"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cluster/nettest"
)

// manifest has the fields of Kubernetes' objects that a pod's start depends on.
type manifest struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		ServiceName string `yaml:"serviceName"`
		Template    struct{ Spec podSpec }
	}
}

type podSpec struct {
	InitContainers []containerSpec `yaml:"initContainers"`
	Containers     []containerSpec
	Volumes        []struct {
		Name      string
		ConfigMap *struct{ Name string } `yaml:"configMap"`
		Secret    *struct {
			SecretName string `yaml:"secretName"`
			Items      []struct{ Key, Path string }
		}
	}
}

type containerSpec struct {
	Args []string
	Env  []struct {
		Name, Value string
		ValueFrom   struct {
			FieldRef struct {
				FieldPath string `yaml:"fieldPath"`
			} `yaml:"fieldRef"`
			SecretKeyRef struct{ Name, Key string } `yaml:"secretKeyRef"`
		} `yaml:"valueFrom"`
	}
	VolumeMounts []struct {
		Name      string
		MountPath string `yaml:"mountPath"`
		SubPath   string `yaml:"subPath"`
		ReadOnly  bool   `yaml:"readOnly"`
	} `yaml:"volumeMounts"`
}

// kubernetes starts the pods of a StatefulSet as Kubernetes does. Each pod has a new address, which the headless service
// publishes at once.
type kubernetes struct {
	t       *testing.T
	dir     string
	network *nettest.Network
	hosts   byte
	names   *nameServer
	service string
	objects map[string]manifest // by kind and name
	set     manifest
}

func newKubernetes(t *testing.T, manifests string) *kubernetes {
	k := &kubernetes{t: t, dir: t.TempDir(), network: nettest.New(0), objects: map[string]manifest{}}
	t.Cleanup(func() { k.network.Close() })
	k.names = newNameServer(t, k.host(), "default.svc.cluster.local svc.cluster.local cluster.local")
	for _, text := range strings.Split(manifests, "\n---\n") {
		var m manifest
		if err := yaml.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}
		k.objects[m.Kind+"/"+m.Metadata.Name] = m
		if m.Kind == "StatefulSet" {
			k.set = m
		}
	}
	k.service = k.set.Spec.ServiceName + ".default.svc.cluster.local"
	return k
}

func (k *kubernetes) host() *nettest.Host {
	k.hosts++
	return addHost(k.t, k.network, k.hosts)
}

// start starts a pod at a new address.
func (k *kubernetes) start(ordinal int) *container {
	k.t.Helper()
	name := fmt.Sprint(k.set.Metadata.Name, "-", ordinal)
	host := k.host()
	k.names.set(k.service, name, host.Addr)
	volumes := k.volumes(name)
	spec := k.set.Spec.Template.Spec
	for _, c := range spec.InitContainers {
		if init := k.run(c, name, host, volumes); init.exitCode(k.t) != 0 {
			k.t.Fatal(init.log.String())
		}
	}
	return k.run(spec.Containers[0], name, host, volumes)
}

// stop stops a pod.
func (k *kubernetes) stop(c *container) {
	k.t.Helper()
	c.stop(k.t)
	k.names.set(k.service, c.name, netip.Addr{})
}

// volumes creates the volumes of a pod. Only its claim keeps its content.
func (k *kubernetes) volumes(pod string) map[string]string {
	dirs := map[string]string{"data": filepath.Join(k.dir, "claims", pod)}
	k.makeDir(dirs["data"])
	for _, v := range k.set.Spec.Template.Spec.Volumes {
		dir := filepath.Join(k.dir, pod, v.Name)
		if err := os.RemoveAll(dir); err != nil {
			k.t.Fatal(err)
		}
		k.makeDir(dir)
		dirs[v.Name] = dir
		files := map[string]string{}
		switch {
		case v.ConfigMap != nil:
			files = k.objects["ConfigMap/"+v.ConfigMap.Name].Data
		case v.Secret != nil && len(v.Secret.Items) == 0:
			for key := range k.objects["Secret/"+v.Secret.SecretName].Data {
				files[key] = k.secret(v.Secret.SecretName, key)
			}
		case v.Secret != nil:
			for _, item := range v.Secret.Items {
				files[item.Path] = k.secret(v.Secret.SecretName, item.Key)
			}
		}
		for name, text := range files {
			file := filepath.Join(dir, name)
			if err := os.WriteFile(file, []byte(text), 0o440); err != nil {
				k.t.Fatal(err)
			}
			if err := os.Chown(file, 0, user); err != nil {
				k.t.Fatal(err)
			}
		}
	}
	return dirs
}

// makeDir makes a directory that the pod's group can write to, as fsGroup does.
func (k *kubernetes) makeDir(dir string) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		k.t.Fatal(err)
	}
	if err := os.Chown(dir, 0, user); err != nil {
		k.t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o775|os.ModeSetgid); err != nil {
		k.t.Fatal(err)
	}
}

func (k *kubernetes) secret(name, key string) string {
	text, found := k.objects["Secret/"+name].Data[key]
	value, err := base64.StdEncoding.DecodeString(text)
	if !found || err != nil {
		k.t.Fatalf("secret %s has no valid %s: %v", name, key, err)
	}
	return string(value)
}

func (k *kubernetes) run(c containerSpec, pod string, host *nettest.Host, volumes map[string]string) *container {
	k.t.Helper()
	options := []string{"--volume=" + k.names.config + ":/etc/resolv.conf:ro"}
	env := map[string]string{}
	for _, e := range c.Env {
		switch from := e.ValueFrom; {
		case from.SecretKeyRef.Name != "":
			env[e.Name] = k.secret(from.SecretKeyRef.Name, from.SecretKeyRef.Key)
		case from.FieldRef.FieldPath == "metadata.name":
			env[e.Name] = pod
		case from.FieldRef.FieldPath == "status.podIP":
			env[e.Name] = host.Addr.String()
		default:
			env[e.Name] = e.Value // also of a label that the pod doesn't have
		}
	}
	var references []string
	for _, name := range slices.Sorted(maps.Keys(env)) {
		options = append(options, "--env="+name+"="+env[name])
		references = append(references, "$("+name+")", env[name])
	}
	for _, m := range c.VolumeMounts {
		access := "rw"
		if m.ReadOnly {
			access = "ro"
		}
		options = append(options, fmt.Sprintf("--volume=%s:%s:%s", path.Join(volumes[m.Name], m.SubPath), m.MountPath, access))
	}
	args := slices.Clone(c.Args)
	for i := range args {
		args[i] = strings.NewReplacer(references...).Replace(args[i])
	}
	return start(k.t, host, pod, options, args)
}

// The chart's pods form a cluster, although their names appear only when they start. They find each other again when
// their addresses change, one by one as in an upgrade, or all at once. A pod can be added and removed.
func TestRelease_ChartRunsACluster(t *testing.T) {
	k := newKubernetes(t, render(t))
	pods := []*container{k.start(0), k.start(1), k.start(2)}
	ready(t, pods...)
	pods[0].run(t, "publish", "order.created", "--id", "kept", "--data", "{}")
	for i := len(pods) - 1; i >= 0; i-- {
		k.stop(pods[i])
		pods[i] = k.start(i)
		ready(t, pods[i])
	}
	for _, pod := range pods {
		k.stop(pod)
	}
	for i := range pods {
		pods[i] = k.start(i)
	}
	ready(t, pods...)
	added := k.start(3)
	ready(t, added)
	pods[0].run(t, "cluster", "remove", added.name)
	if code := added.exitCode(t); code != 3 {
		t.Errorf("the removed node ended with %d", code)
	}
	if out := pods[0].run(t, "events", "list"); !strings.Contains(out, "kept") {
		t.Errorf("the event is missing:\n%s", out)
	}
}

// A chart with one node can grow to three. Pods that are added without the chart do not become clusters of their own.
func TestRelease_ChartGrows(t *testing.T) {
	k := newKubernetes(t, render(t, "--set=replicas=1"))
	first := k.start(0)
	ready(t, first)
	first.run(t, "publish", "order.created", "--id", "kept", "--data", "{}")
	if stray := k.start(1); stray.exitCode(t) == 0 {
		t.Error("a second pod started although the chart has one")
	}
	secret := k.objects["Secret/edgerelay"]
	grown := newKubernetes(t, render(t))
	k.objects, k.set = grown.objects, grown.set
	k.objects["Secret/edgerelay"] = secret // the chart keeps it
	second, third := k.start(1), k.start(2)
	ready(t, second, third)
	k.stop(first)
	first = k.start(0)
	ready(t, first)
	if out := third.run(t, "events", "list"); !strings.Contains(out, "kept") {
		t.Errorf("the event is missing:\n%s", out)
	}
}
