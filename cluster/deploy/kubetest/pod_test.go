//go:build slow

package kubetest

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// pod has the fields of a Pod that its processes depend on.
type pod struct {
	Metadata metadata
	Spec     struct {
		InitContainers, Containers []container
		Volumes                    []volume
		RestartPolicy              string
	}

	volumeDirs map[string]string // by name
	lastState  object            // how the main container has last ended
}

type volume struct {
	Name                  string
	ConfigMap             struct{ Name string }
	Secret                struct{ SecretName string }
	PersistentVolumeClaim struct{ ClaimName string }
}

type container struct {
	Name           string
	Command, Args  []string
	ReadinessProbe object
	VolumeMounts   []struct{ Name, MountPath, SubPath string }
	Env            []struct {
		Name, Value string
		ValueFrom   struct{ SecretKeyRef struct{ Name, Key string } }
	}
}

// addresses replaces DNS. Pods that are not nodes need no address.
var addresses = map[string]string{
	"edgerelay-0":       "127.0.7.10",
	"edgerelay-1":       "127.0.7.11",
	"edgerelay-2":       "127.0.7.12",
	"edgerelay-3":       "127.0.7.13",
	"edgerelay-4":       "127.0.7.14",
	"edgerelay-trial-0": "127.0.7.20",
}

const restartDelay = 3 * time.Second

// runPod runs a pod's containers. When ctx ends, it stops them and completes the pod's deletion.
func (k *kubelet) runPod(ctx context.Context, p *pod) {
	if err := k.runContainers(ctx, p); err != nil && ctx.Err() == nil {
		k.t.Logf("%s: %v", p.Metadata.Name, err)
	}

	<-ctx.Done()
	options := object{"gracePeriodSeconds": 0, "preconditions": object{"uid": p.Metadata.UID}}
	_ = k.call("DELETE", "pods/"+p.Metadata.Name, options, nil) // a pod that has succeeded is gone already
}

func (k *kubelet) runContainers(ctx context.Context, p *pod) error {
	log, err := os.Create(filepath.Join(k.dir, "pods", p.Metadata.Name+".log"))
	if err != nil {
		return err
	}
	defer log.Close()

	for _, c := range p.Spec.InitContainers {
		cmd, err := k.startContainer(ctx, p, c, log)
		if err != nil {
			return err
		}
		if err := cmd.Wait(); err != nil {
			return err
		}
	}

	for {
		cmd, err := k.startContainer(ctx, p, p.Spec.Containers[0], log)
		if err != nil {
			return err
		}
		err = k.probeUntilExit(p, cmd)
		if ctx.Err() != nil {
			return nil
		}

		if p.Spec.RestartPolicy == "Never" {
			if err == nil {
				k.report(p, "Succeeded", "terminated", false)
			}
			return err
		}
		p.lastState = object{"terminated": object{"exitCode": cmd.ProcessState.ExitCode()}}
		k.report(p, "Running", "waiting", false)
		time.Sleep(restartDelay)
	}
}

// probeUntilExit reports each change of a pod's readiness, and returns the result of its process.
func (k *kubelet) probeUntilExit(p *pod, cmd *exec.Cmd) error {
	exited := make(chan error)
	go func() { exited <- cmd.Wait() }()

	wasReady := false
	for {
		select {
		case err := <-exited:
			return err
		case <-time.After(pollInterval):
		}

		if ready := k.isReady(p); ready != wasReady {
			k.report(p, "Running", "running", ready)
			wasReady = ready
		}
	}
}

func (k *kubelet) isReady(p *pod) bool {
	if p.Spec.Containers[0].ReadinessProbe == nil {
		return true
	}

	response, err := k.client.Get(k.nodeURL(p.Metadata.Name) + "/readyz")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (k *kubelet) nodeURL(name string) string { return "http://" + addresses[name] + ":" + k.httpPort }

// report writes a pod's status.
func (k *kubelet) report(p *pod, phase, state string, ready bool) {
	condition := object{"type": "Ready", "status": "False"}
	if ready {
		condition["status"] = "True"
	}
	main := object{
		"name":      p.Spec.Containers[0].Name,
		"ready":     ready,
		"state":     object{state: object{}},
		"lastState": p.lastState,
	}

	status := object{"phase": phase, "conditions": []object{condition}, "containerStatuses": []object{main}}
	if err := k.call("PATCH", "pods/"+p.Metadata.Name+"/status", object{"status": status}, nil); err != nil {
		k.t.Error(err)
	}
}

// startContainer starts a container's command line, and writes the script that stands in for kubectl exec.
func (k *kubelet) startContainer(ctx context.Context, p *pod, c container, log *os.File) (*exec.Cmd, error) {
	root := k.containerRoot(p, c)
	for _, m := range c.VolumeMounts {
		if err := os.MkdirAll(filepath.Dir(root+m.MountPath), 0o700); err != nil {
			return nil, err
		}
		err := os.Symlink(filepath.Join(p.volumeDirs[m.Name], m.SubPath), root+m.MountPath)
		if err != nil && !errors.Is(err, os.ErrExist) {
			return nil, err
		}
	}

	env, err := k.environment(p, c)
	if err != nil {
		return nil, err
	}
	// The script puts the container's root in front of absolute paths.
	script := fmt.Sprintf(`root='%s/'; env '%s' "${@/#\//$root}"`, root, strings.Join(env, "' '"))
	if err := writeFile(filepath.Join(k.dir, "pods", p.Metadata.Name+".exec"), script); err != nil {
		return nil, err
	}

	command := c.Command
	if command == nil {
		command = []string{k.dir + "/edgerelay"}
	}
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	for _, arg := range c.Args {
		cmd.Args = append(cmd.Args, k.localize(p, c, arg))
	}
	cmd.Env = env
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = time.Minute
	return cmd, cmd.Start()
}

func (k *kubelet) environment(p *pod, c container) ([]string, error) {
	env := []string{"EDGERELAY_SERVER=" + k.nodeURL(p.Metadata.Name)}
	for _, e := range c.Env {
		value := k.localize(p, c, e.Value)
		if from := e.ValueFrom.SecretKeyRef; from.Name != "" {
			secret, err := k.secret(from.Name)
			if err != nil {
				return nil, err
			}
			value = secret[from.Key]
		}
		env = append(env, e.Name+"="+value)
	}
	return env, nil
}

func (k *kubelet) containerRoot(p *pod, c container) string {
	return filepath.Join(k.dir, "containers", p.Metadata.UID, c.Name)
}

var absolutePath = regexp.MustCompile(`(^|=|: )/`)

// localize replaces the paths, addresses and variables in an argument or a configuration with those on this machine.
func (k *kubelet) localize(p *pod, c container, text string) string {
	var nodes []string
	for name, address := range addresses {
		if !strings.Contains(name, "trial") {
			nodes = append(nodes, address+":"+k.clusterPort)
		}
	}

	text = strings.NewReplacer(
		"$(POD_NAME)", p.Metadata.Name,
		"$(POD_IP)", addresses[p.Metadata.Name],
		"edgerelay-nodes:7070", strings.Join(nodes, ","),
		"http://edgerelay:8080", k.nodeURL("edgerelay-0"),
		":7070", ":"+k.clusterPort,
		":8080", addresses[p.Metadata.Name]+":"+k.httpPort,
	).Replace(text)
	return absolutePath.ReplaceAllString(text, "${1}"+k.containerRoot(p, c)+"/")
}
