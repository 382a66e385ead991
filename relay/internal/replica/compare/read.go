package compare

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// readRequest asks a node to read about Limit bytes of rows or, if Rows is nil, of table files.
type readRequest struct {
	Limit    int64        `json:"limit"`
	Rows     *rowsRequest `json:"rows,omitempty"`
	FromFile string       `json:"from_file,omitempty"`
}

type rowsRequest struct {
	Group      cluster.GroupID `json:"group"`
	Checkpoint uint64          `json:"checkpoint"`
	From       []byte          `json:"from,omitempty"`
}

// reading is the answer to a readRequest.
type reading struct {
	Rows      cluster.Checksum `json:"rows,omitzero"`
	NextFile  string           `json:"next_file,omitempty"`
	FileBytes int64            `json:"file_bytes,omitempty"`
	Damaged   bool             `json:"damaged,omitempty"`
	Took      time.Duration    `json:"took"`
}

// readings has the answers by node.
type readings map[string]*reading

func (r readings) longest() (took time.Duration) {
	for _, one := range r {
		took = max(took, one.Took)
	}
	return took
}

// askAll sends each node its request, and returns the answers that it got.
func (c *Comparer) askAll(ctx context.Context, requests map[string]*readRequest) readings {
	got := readings{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for node, request := range requests {
		wg.Go(func() {
			if r, err := c.ask(ctx, node, request); err == nil {
				mu.Lock()
				defer mu.Unlock()
				got[node] = r
			}
		})
	}
	wg.Wait()
	return got
}

func (c *Comparer) ask(ctx context.Context, node string, request *readRequest) (*reading, error) {
	if node == c.opt.Self.ID {
		return c.read(ctx, request)
	}

	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	response, err := c.opt.Metadata.Peers.Call(ctx, node, peer.MethodChecksum, body)
	if err != nil {
		return nil, err
	}
	return peer.ReadJSON[reading](response)
}

// read reads the data of this node. The reason of a failure is logged here, because the leader only names the node.
func (c *Comparer) read(ctx context.Context, request *readRequest) (*reading, error) {
	read := c.readFiles
	if request.Rows != nil {
		read = c.readRows
	}

	r, err := read(ctx, request)
	if err != nil {
		c.opt.Logger.Info("skipped a step of the comparison of replicas", "error", err)
		return nil, &relay.Error{Code: relay.CodeUnavailable, Message: err.Error()}
	}
	return r, nil
}

func (c *Comparer) readRows(ctx context.Context, request *readRequest) (*reading, error) {
	if err := c.opt.Node.DamagedTable(); err != nil { // reading its rows would end the node
		return nil, err
	}

	rows := request.Rows
	checkpoint, err := c.opt.Metadata.Checkpoints.Take(ctx, rows.Group, rows.Checkpoint)
	if err != nil {
		return nil, err
	}
	defer checkpoint.Close()

	// In an idle group, the other replicas would learn only later that the checkpoint is committed.
	if g := c.opt.Node.Group(rows.Group); g != nil && g.IsLeader() {
		g.PushCommitIndex(checkpoint.Index)
	}

	began := time.Now()
	sum, err := checkpoint.Checksum(rows.From, request.Limit)
	return &reading{Rows: sum, Took: time.Since(began)}, err
}

func (c *Comparer) readFiles(ctx context.Context, request *readRequest) (*reading, error) {
	began := time.Now()
	next, size, err := c.opt.Node.CheckTables(ctx, request.FromFile, request.Limit)
	if c.opt.Node.DamagedTable() != nil {
		return &reading{Damaged: true, FileBytes: size, Took: time.Since(began)}, nil
	}
	return &reading{NextFile: next, FileBytes: size, Took: time.Since(began)}, err
}
