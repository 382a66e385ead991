package server_test

import (
	"os"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Main(m)) }
