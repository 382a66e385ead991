package bench

import (
	"bufio"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/poll"
	"github.com/omnisales/edgerelay/sdk/client"
)

// StartNodes starts a node, or a cluster of size nodes, with a new data directory in parent. program is their
// executable, or "" for this program. It waits until each partition has three replicas and all nodes lead one, because
// at first the founding nodes have replicas of all partitions. The caller has to remove the nodes.
func StartNodes(ctx context.Context, program, parent string, size int, flags ...string) (*child.Cluster, error) {
	dir, err := os.MkdirTemp(parent, "edgerelay-bench-")
	if err != nil {
		return nil, err
	}
	nodes, err := child.StartCluster(ctx, program, dir, size, flags...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	api := nodes.Nodes[0].Client()
	err = poll.Until(ctx, func() (bool, error) {
		now, err := api.GetCluster(ctx)
		if err != nil {
			return false, err
		}
		leaders := map[string]bool{}
		for _, p := range now.Partitions {
			leaders[p.Leader] = true
		}
		return len(leaders) == size && Settled(now), nil
	})
	if err != nil {
		Remove(nodes)
		return nil, err
	}
	return nodes, nil
}

// Settled reports whether every partition has its planned replicas, and every open one its preferred leader.
func Settled(c *client.Cluster) bool {
	return !slices.ContainsFunc(c.Partitions, func(p client.Partition) bool {
		awaitsLeader := p.Leader == "" || p.State == "open" && p.Leader != p.Replicas[0]
		return p.Moving || len(p.Replicas) > 3 || p.State == "coming" || awaitsLeader
	})
}

// Remove stops the nodes and deletes their data.
func Remove(nodes *child.Cluster) {
	nodes.Stop()
	_ = os.RemoveAll(nodes.Dir) // a temporary directory that stays behind doesn't make the measurement fail
}

// Publish runs the load generator with the given flags. Its requests go to the nodes in turn.
func Publish(ctx context.Context, nodes []*child.Process, conns, batch int, flags ...string) (*LoadResult, error) {
	path := "/api/events"
	if batch > 1 {
		path += "/batch"
	}
	var also []string
	for _, n := range nodes[1:] {
		also = append(also, strings.TrimPrefix(n.URL, "http://"))
	}
	flags = append(flags, "--target", nodes[0].URL+path, "--also", strings.Join(also, ","), "--batch", strconv.Itoa(batch))
	return runLoad(ctx, conns, flags...)
}

// ReadMetrics returns the metrics of a node, by name and labels.
func ReadMetrics(ctx context.Context, node *child.Process) (map[string]float64, error) {
	req, err := http.NewRequestWithContext(ctx, "GET", node.URL+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	all := map[string]float64{}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, "#") {
			continue
		}
		end := strings.LastIndexByte(line, ' ') // labels may have spaces too
		if all[line[:max(end, 0)]], err = strconv.ParseFloat(line[end+1:], 64); err != nil {
			return nil, err
		}
	}
	return all, lines.Err()
}

// SizeOf returns the total size of the files in a directory. Files may appear and disappear while it runs.
func SizeOf(dir string) (total int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err == nil {
			total += info.Size()
		}
		return err
	})
	return total, err
}
