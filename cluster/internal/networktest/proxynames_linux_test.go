package networktest

import (
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// outsideIP stands for the address at which other hosts reach a host.
const outsideIP = "127.0.0.2"

// expectOrdinaryNames runs the manual's sections with their names, on hosts with Debian's
// /etc/hosts. There, the host's own name has an address that no other host reaches.
func expectOrdinaryNames(t *testing.T) {
	m := readManual(t)
	const localhost = "127.0.0.1 localhost\n"
	for name, c := range map[string]struct{ hosts, section, server string }{
		"the sidecar": {localhost + "127.0.1.1 db1\n", m.sidecar, "127.0.0.1:7101"},
		// The member shares the balancer's network, so it needs a different port.
		"the balancer, if only db2 resolves": {
			localhost + "127.0.1.1 bank\n127.0.0.3 db2\n",
			replace(t, m.balancer, "db2:7001", "db2:7002"), "127.0.0.3:7002",
		},
	} {
		t.Run(name, func(t *testing.T) {
			enterHost(t, c.hosts)
			greetAt(t, c.server)
			runHAProxy(t, name, m.defaults+c.section+"\n", "127.0.1.1:7001")
			for range 3 { // the balancer takes its servers in turn
				conn, err := net.Dial("tcp", outsideIP+":7001")
				check(t, err)
				check(t, conn.SetDeadline(time.Now().Add(patience)))
				got, err := io.ReadAll(conn)
				conn.Close()
				if string(got) != "hello" {
					t.Errorf("got %q and %v, want the server's greeting", got, err)
				}
			}
		})
	}
}

// enterHost gives this goroutine and its child processes a file /etc/hosts, and a network that has
// only loopback. So all ports are free, and no name server answers.
func enterHost(t *testing.T, hosts string) {
	file := filepath.Join(t.TempDir(), "hosts")
	check(t, os.WriteFile(file, []byte(hosts), 0o600))
	runtime.LockOSThread() // the thread ends with the goroutine, and the namespaces with it
	if err := unix.Unshare(unix.CLONE_NEWNS | unix.CLONE_NEWNET); err != nil {
		t.Fatalf("creating namespaces, which needs root: %v", err)
	}
	check(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	check(t, unix.Mount(file, "/etc/hosts", "", unix.MS_BIND, ""))

	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	check(t, err)
	defer unix.Close(socket)
	loopback, err := unix.NewIfreq("lo")
	check(t, err)
	loopback.SetUint16(unix.IFF_UP)
	check(t, unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, loopback))
}

// greetAt answers each connection with "hello", until the test ends.
func greetAt(t *testing.T, address string) {
	listener, err := net.Listen("tcp", address)
	check(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_, _ = io.WriteString(conn, "hello") // a health check may have left
			conn.Close()
		}
	}()
}
