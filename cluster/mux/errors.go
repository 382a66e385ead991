package mux

import (
	"errors"
	"fmt"
)

// Errors of a request that got no answer.
var (
	// ErrNotSent means that the other node has not handled the request.
	ErrNotSent = errors.New("not sent")
	// ErrOutcomeUnknown means that the other node may have handled the request, or may still do so.
	ErrOutcomeUnknown = errors.New("it is not known whether the other node acted")
)

// ErrNameTaken means that another node uses this node's name.
var ErrNameTaken = errors.New("another node has the same name: give each its own id")

// errTooOld means that a node's Peer.Format is below Options.MinFormat.
var errTooOld = errors.New("runs a version of edgerelay that is too old for a rolling upgrade")

// ErrDialedSelf means that an address given for another node is this node's own.
var ErrDialedSelf = errors.New("this is the node itself")

func notSent(err error) error { return fmt.Errorf("%w: %w", ErrNotSent, err) }

func unknown(err error) error { return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err) }

// RemoteError is an error that the other node's handler returned.
type RemoteError struct{ Node, Message string }

func (e *RemoteError) Error() string { return e.Node + ": " + e.Message }
