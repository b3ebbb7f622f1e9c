package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/jackc/pgx/v5"

	"example.com/raftactor/cluster/internal/servicetest"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/platform/loopback"
)

var errNoPostgres = errors.New("PostgreSQL is missing: install Debian's package postgresql")

// postgres is a server with a synchronous standby, on loopback.
type postgres struct {
	t             proctest.T
	programs, dir string
	owner         *syscall.Credential
	servers       []*exec.Cmd
	// source is the connection string of the primary.
	source string
}

func startPostgres(t proctest.T) (*postgres, error) {
	versions, _ := filepath.Glob("/usr/lib/postgresql/*/bin") // the pattern is valid
	if len(versions) == 0 {
		return nil, errNoPostgres
	}
	p := &postgres{t: t, programs: versions[len(versions)-1], dir: t.TempDir()}
	if os.Geteuid() == 0 { // as which it refuses to run
		account := servicetest.Must(user.Lookup("postgres"))
		uid := servicetest.Must(strconv.Atoi(account.Uid))
		gid := servicetest.Must(strconv.Atoi(account.Gid))
		p.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		servicetest.Check(os.Chown(p.dir, uid, gid))
	}
	servicetest.Check(p.command("initdb", "-D primary -U bank -A trust --no-sync").Run())
	port := p.serve("primary")
	backup := p.command("pg_basebackup", "-D standby -R -c fast -U bank -h 127.0.0.1 -p "+port)
	servicetest.Check(backup.Run())
	p.serve("standby")

	ctx := context.Background()
	p.source = "host=127.0.0.1 user=bank dbname=postgres sslmode=disable port=" + port
	conn := servicetest.Must(pgx.Connect(ctx, p.source))
	defer conn.Close(ctx)
	servicetest.Must(conn.Exec(ctx, createTable))
	servicetest.Must(conn.Exec(ctx, "ALTER SYSTEM SET synchronous_standby_names = '*'"))
	servicetest.Must(conn.Exec(ctx, "SELECT pg_reload_conf()"))
	poller.Until(t, "the standby is synchronous", func() (isSynchronous bool) {
		const query = "SELECT count(*) > 0 FROM pg_stat_replication WHERE sync_state = 'sync'"
		servicetest.Check(conn.QueryRow(ctx, query).Scan(&isSynchronous))
		return isSynchronous
	})
	return p, nil
}

func (p *postgres) command(name, args string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(p.programs, name), strings.Fields(args)...)
	cmd.Dir, cmd.SysProcAttr = p.dir, &syscall.SysProcAttr{Credential: p.owner}
	return cmd
}

func (p *postgres) serve(data string) (port string) {
	_, port, _ = strings.Cut(servicetest.Must(loopback.Address()), ":")
	server := p.command("postgres", fmt.Sprintf("-D %s -h 127.0.0.1 -k . -p %s", data, port))
	servicetest.Check(server.Start())
	p.servers = append(p.servers, server)
	poller.Until(p.t, "PostgreSQL is ready", func() bool {
		return p.command("pg_isready", "-h 127.0.0.1 -p "+port).Run() == nil
	})
	return port
}

// stop does nothing the second time.
func (p *postgres) stop() {
	for _, server := range p.servers {
		_ = server.Process.Signal(syscall.SIGQUIT) // it may have ended
		_ = server.Wait()
	}
	p.servers = nil
}
