//go:build slow

package main

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// workerProject builds a Cloudflare Worker whose requests share a client. Its only way out leads to the node.
const workerProject = `
$SDK/install
$SDK/node_modules/.bin/tsc --project $SDK --outDir .
npm install --silent --prefix . workerd@1.20270101.1
ln -s "$(node --print 'require("workerd").default')" workerd

cat >worker.mjs <<END
import {Client} from './index.js';

const client = new Client({server: 'http://$NODE_ADDRESS', collect: true, retries: 0, fetch});
const publish = () => client.publish({event: 'order.created', data: {}});
export default {fetch: async () => Response.json(await Promise.all(Array.from({length: 4}, publish)))};
END

modules=$(for file in worker.mjs *.js; do echo "(name = \"$file\", esModule = embed \"$file\"),"; done)
cat >config.capnp <<END
using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
	sockets = [(name = "http", address = "$LISTEN", http = (), service = "shop")],
	services = [
		(name = "shop", worker = (modules = [$modules], compatibilityDate = "2025-06-01", globalOutbound = "node")),
		(name = "node", external = (address = "$NODE_ADDRESS", http = ())),
	],
);
END`

func TestInterop_RequestsOfACloudflareWorkerShareAClient(t *testing.T) {
	n := startNode(t, t.TempDir())
	sdk, _ := filepath.Abs("../../sdk/typescript")
	addresses, err := child.FreeAddresses(1)
	if err != nil {
		t.Fatal(err)
	}

	build := exec.CommandContext(t.Context(), "bash", "-ec", workerProject)
	build.Dir = t.TempDir()
	build.Env = append(os.Environ(), "SDK="+sdk, "LISTEN="+addresses[0],
		"NODE_ADDRESS="+strings.TrimPrefix(n.URL, "http://"))
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	workerd := exec.CommandContext(t.Context(), "./workerd", "serve", "config.capnp")
	workerd.Dir = build.Dir
	workerd.Stderr = os.Stderr
	if err := workerd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { workerd.Wait() })

	request := func() error {
		resp, err := http.Get("http://" + addresses[0])
		if err != nil {
			return err
		}
		defer resp.Body.Close()

		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("the Worker answered %s", resp.Status)
		}
		return nil
	}
	servertest.Eventually(t, "the Worker publishes", func() bool { return request() == nil })

	var requests sync.WaitGroup
	for range 8 {
		requests.Go(func() {
			if err := request(); err != nil {
				t.Error(err)
			}
		})
	}
	requests.Wait()
}
