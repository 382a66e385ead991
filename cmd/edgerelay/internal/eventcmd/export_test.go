package eventcmd

import (
	"context"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

const MaxFailuresInARow = maxFailuresInARow

// EraseByReference runs events erase --ref as at a terminal.
func EraseByReference(ctx context.Context, s *cli.Session, ref cli.NonEmpty, ask func(string) bool) error {
	return (&eventEraseCmd{Ref: ref}).eraseByReference(ctx, s, ask)
}
