package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"

	"example.com/raftactor/remote/certs"
)

// startMember starts this program again, as a member. It ends with ctx, and also if this process is
// killed, because that closes its input. kill waits for its end.
func startMember(ctx context.Context, id int, dir, founders string) (kill func(), err error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), memberVariable+"=true", fmt.Sprint("RAFTACTOR_ID=", id),
		"RAFTACTOR_FOUNDERS="+founders, "RAFTACTOR_DIR="+filepath.Join(dir, fmt.Sprint(id)),
		"RAFTACTOR_TLS="+filepath.Join(dir, fmt.Sprint("member", id)))
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	if _, err := cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting member %d: %w", id, err)
	}
	return func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	}, nil
}

// issueCertificates writes the certificates of three members and a client to dir. Members dial the
// client to reply, so its certificate names its host, too.
func issueCertificates(dir string) error {
	authority, err := certs.NewAuthority()
	if err != nil {
		return err
	}
	err = authority.WriteFiles(dir, "client", "raft://bank", "127.0.0.1")
	for _, name := range []string{"member1", "member2", "member3"} {
		err = errors.Join(err, authority.WriteFiles(dir, name, "raft://bank/"+name, "127.0.0.1"))
	}
	return err
}

// freeAddresses returns addresses below the ports that the system gives to connections.
func freeAddresses(count int) (addresses []string, err error) {
	for port := 30_000 + rand.N(1_000); len(addresses) < count; port++ {
		l, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err == nil && l.Close() == nil {
			addresses = append(addresses, l.Addr().String())
		} else if port >= 31_300 {
			return nil, fmt.Errorf("finding a free port: %w", err)
		}
	}
	return addresses, nil
}
