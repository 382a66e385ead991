// Package localproxy finds out whether a connection comes from a reverse proxy on this machine.
//
// Some proxies add no header by default, so that a stranger's request looks like that of a local program. Only the
// operating system knows the difference. The package works on Linux, and finds no proxy elsewhere.
package localproxy

import (
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/prometheus/procfs"
)

// silentProxies has the programs that can forward a request without a trace in it.
var silentProxies = []string{"nginx", "angie", "haproxy", "socat"}

// Detector is safe for concurrent use. The zero value is ready.
type Detector struct {
	mu    sync.Mutex
	names map[int]string // of the processes at the last call, by id; reading all of them takes milliseconds
}

// Find describes the proxy that has opened an accepted connection, or "".
func (d *Detector) Find(c net.Conn) string {
	peer, isTCP := c.RemoteAddr().(*net.TCPAddr)
	local, _ := c.LocalAddr().(*net.TCPAddr)
	fs, err := procfs.NewDefaultFS()
	if !isTCP || err != nil {
		return ""
	}

	proxies := d.proxies(fs)
	if len(proxies) == 0 {
		return ""
	}

	// A table is missing if its protocol is switched off.
	//lint:ignore SA1019 The service's sandbox allows no netlink, which is the successor.
	v4, _ := fs.NetTCP()
	//lint:ignore SA1019 The same holds here.
	v6, _ := fs.NetTCP6()
	for _, socket := range slices.Concat(v4, v6) {
		isPeer := socket.LocalAddr.Equal(peer.IP) && int(socket.LocalPort) == peer.Port && int(socket.RemPort) == local.Port
		if isPeer && socket.Inode != 0 { // a closed connection with the same ports has no inode
			return ownerOf(proxies, socket.Inode, socket.UID)
		}
	}
	return ""
}

// proxies returns the running proxies with their names.
func (d *Detector) proxies(fs procfs.FS) map[procfs.Proc]string {
	all, _ := fs.AllProcs()

	d.mu.Lock()
	defer d.mu.Unlock()

	found := map[procfs.Proc]string{}
	names := make(map[int]string, len(all))
	for _, p := range all {
		name, known := d.names[p.PID]
		if !known {
			name, _ = p.Comm() // the process may have ended
		}

		names[p.PID] = name
		if slices.Contains(silentProxies, name) {
			found[p] = name
		}
	}
	d.names = names
	return found
}

// ownerOf describes the proxy that has a socket, or returns "". The files of another user's process can't be read, so
// then all sockets of that user count.
func ownerOf(proxies map[procfs.Proc]string, inode, uid uint64) string {
	var suspects []string
	hasWorkers := map[string]bool{} // without privileges, by program
	for p, name := range proxies {
		files, _ := p.FileDescriptorTargets()
		if slices.Contains(files, fmt.Sprintf("socket:[%d]", inode)) {
			return name
		}

		status, err := p.NewStatus()
		if err != nil || status.VmSize == 0 {
			continue // it has ended, although its parent may not have noticed yet
		}

		user := status.UIDs[1]
		hasWorkers[name] = hasWorkers[name] || user != 0
		isReadable := slices.ContainsFunc(files, func(target string) bool { return target != "" })
		if !isReadable && user == uid {
			suspects = append(suspects, name)
		}
	}

	for _, name := range suspects {
		if uid != 0 || !hasWorkers[name] { // root leaves the connections to such workers
			return name + ", or comes from another program of its user"
		}
	}
	return ""
}
