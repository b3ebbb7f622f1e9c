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

	"example.com/raftactor/internal/platform/loopback"
)

var errNoPostgres = errors.New("PostgreSQL is missing: install Debian's package postgresql")

// postgres is a server with a synchronous standby, on loopback.
type postgres struct {
	programs, dir string
	owner         *syscall.Credential
	servers       []*exec.Cmd
	// source is the connection string of the primary.
	source string
}

// startPostgres keeps the data below a directory.
func startPostgres(dir string) (*postgres, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin") // the pattern is valid
	if len(found) == 0 {
		return nil, errNoPostgres
	}
	p := &postgres{programs: found[len(found)-1], dir: filepath.Join(dir, "postgres")}
	check(os.Mkdir(p.dir, 0o700))
	if os.Geteuid() == 0 { // as which it refuses to run
		account := must(user.Lookup("postgres"))
		uid, gid := must(strconv.Atoi(account.Uid)), must(strconv.Atoi(account.Gid))
		p.owner = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		check(errors.Join(os.Chown(p.dir, uid, gid), os.Chmod(dir, 0o711)))
	}
	check(p.command("initdb", "-D primary -U bank -A trust --no-sync").Run())
	port := p.serve("primary")
	check(p.command("pg_basebackup", "-D standby -R -c fast -U bank -h 127.0.0.1 -p "+port).Run())
	p.serve("standby")

	ctx := context.Background()
	p.source = "host=127.0.0.1 user=bank dbname=postgres sslmode=disable port=" + port
	conn := must(pgx.Connect(ctx, p.source))
	defer conn.Close(ctx)
	must(conn.Exec(ctx, createTable))
	must(conn.Exec(ctx, "ALTER SYSTEM SET synchronous_standby_names = '*'"))
	must(conn.Exec(ctx, "SELECT pg_reload_conf()"))
	await("the standby", func() (isSynchronous bool) {
		const query = "SELECT count(*) > 0 FROM pg_stat_replication WHERE sync_state = 'sync'"
		check(conn.QueryRow(ctx, query).Scan(&isSynchronous))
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
	_, port, _ = strings.Cut(must(loopback.Address()), ":")
	server := p.command("postgres", fmt.Sprintf("-D %s -h 127.0.0.1 -k . -p %s", data, port))
	check(server.Start())
	p.servers = append(p.servers, server)
	await("PostgreSQL", func() bool {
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
