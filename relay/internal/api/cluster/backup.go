package cluster

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net"
	"net/http/httputil"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Backups creates backups of the whole cluster. replica.Service implements it.
type Backups interface {
	// Backup starts a backup. The caller must call write once, which writes the backup and ends it.
	Backup(ctx context.Context) (h *backup.Header, write func(io.Writer) error, err error)
	// BackupWithoutEvents is like Backup, but leaves out events and their deliveries.
	BackupWithoutEvents(ctx context.Context) (h *backup.Header, write func(io.Writer) error, err error)
}

// minAdminKey is the length of the shortest admin key. An open API accepts any text, such as a placeholder in a script,
// and that must not be all that protects the secret key.
const minAdminKey = 16

var errNoAdminKey = &relay.Error{
	Code: relay.CodeForbidden,
	Message: "a backup is restored with the admin key that made it, and single sign-on gives you no key; " +
		"run edgerelay cluster backup with an admin key",
}

// Backup streams a backup of the cluster. It takes over the connection, like a stream of events, because a backup has
// no time limit.
func (h Handler) Backup() error {
	p := web.Params{Request: h.Request}
	noEvents := p.Choice("no_events", "true", "false") == "true"
	if p.Err != nil {
		return p.Err
	}

	adminKey := h.Node.Keyring.SenderKey(h.Access(), h.Principal)
	if adminKey == "" && h.Principal.Actor != access.ActorOpen {
		return errNoAdminKey
	}

	header := &h.Response.Header
	header.SetContentType("application/octet-stream")
	header.Set("Cache-Control", "no-store")
	header.SetConnectionClose()
	if h.IsHead() {
		return nil
	}
	if err := h.auditBackup(noEvents); err != nil {
		return err
	}

	open := h.Backups.Backup
	if noEvents {
		open = h.Backups.BackupWithoutEvents
	}
	head, write, err := open(context.Background())
	if err != nil {
		return err
	}

	if len(adminKey) >= minAdminKey {
		head.SealedKey = backup.SealKey(access.JoinKeys(h.Node.Keyring.Keys()), adminKey, h.Principal.Actor)
	}

	name := "edgerelay-" + time.Unix(head.Time, 0).UTC().Format("20060102T150405Z") + backup.Extension(noEvents)
	header.Set("Content-Disposition", `attachment; filename="`+name+`"`)
	header.SetContentLength(-1) // chunked, so the client notices if the connection was cut off
	first, log := bytes.Clone(header.Header()), h.Logger
	h.HijackSetNoResponse(true)
	h.Hijack(func(c net.Conn) {
		to := deadlineWriter{web.RawConn(c)}
		defer to.Close()
		body := httputil.NewChunkedWriter(to)
		_, err := to.Write(first)
		err = errors.Join(err, write(body)) // after an error, write fails immediately because the connection is broken
		if err == nil {
			err = body.Close()
		}
		if err == nil {
			_, err = io.WriteString(to, "\r\n")
		}
		if err != nil {
			log.Warn("backup aborted", "error", err)
		}
	})
	return nil
}

// ConfirmBackup records a backup. Only the client knows whether the stream has reached a disk.
func (h Handler) ConfirmBackup() error {
	var at int64
	readTime := func(raw []byte) error { return decode.Int(raw, "time", &at, 1, math.MaxUint32) }
	if err := h.ReadFields(decode.Only("time", readTime)); err != nil {
		return err
	}
	if at == 0 {
		return relay.Invalid("time", "is required: send the time of the backup in Unix seconds")
	}
	if err := h.Cluster.ConfirmBackup(h.Audited("", web.Detail("time", relay.FormatTime(at))), at); err != nil {
		return err
	}
	return h.Get()
}

// deadlineWriter sets a new deadline for each write.
type deadlineWriter struct{ net.Conn }

func (d deadlineWriter) Write(b []byte) (int, error) {
	if err := d.SetWriteDeadline(time.Now().Add(web.WriteTime)); err != nil {
		return 0, err
	}
	return d.Conn.Write(b)
}
