package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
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
		"RAFTACTOR_DIR="+dir, "RAFTACTOR_FOUNDERS="+founders, "RAFTACTOR_INSECURE=true")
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
