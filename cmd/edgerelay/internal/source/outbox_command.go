package source

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// outboxFlags are the flags of the readers of an outbox table.
type outboxFlags struct {
	PrintSchema  bool `xor:"mode" help:"Print the SQL that creates the tables, and exit."`
	RetryRefused bool `xor:"mode" help:"Publish the rows of edgerelay_outbox_refused again, and exit."`
	readerFlags
}

// openDatabase returns the database at an address, without connecting to it.
type openDatabase func(dsn string, log *slog.Logger) (*database, error)

// runOutbox does what the flags say.
func (f *outboxFlags) runOutbox(ctx context.Context, t *cli.Terminal, d *dialect, open openDatabase) error {
	if f.PrintSchema {
		_, err := io.WriteString(t.Out, d.schema)
		return err
	}
	dsn, err := f.dsn(d.example)
	if err != nil {
		return err
	}
	log := f.logger(t)
	db, err := open(dsn, log)
	if err != nil {
		return err
	}
	tables := newTables(db)
	if !f.RetryRefused {
		_, err = f.run(ctx, newOutbox(tables, log), log)
		return err
	}
	f.MetricsAddr = "" // a running reader with the same environment has the port
	again := &refusedRowsAgain{tables: tables}
	accepted, err := f.run(ctx, again, log)
	fmt.Fprintf(t.Out, "%d accepted, %d refused again\n", accepted, again.refused)
	switch {
	case err == nil && ctx.Err() != nil:
		return errors.New("interrupted")
	case err == nil && again.refused > 0:
		return errors.New("correct or delete the rows that are left in " + refusedTable + "; its column reason says what is wrong")
	}
	return err
}
