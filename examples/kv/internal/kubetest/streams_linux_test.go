package kubetest

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"

	"github.com/moby/spdystream"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// upgradeReply accepts the protocol with which the API server runs a command in a container.
const upgradeReply = "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\n" +
	"Upgrade: SPDY/3.1\r\nX-Stream-Protocol-Version: v4.channel.k8s.io\r\n\r\n"

// serveStreams answers the requests that the API server forwards for "kubectl logs" and "exec".
func serveStreams(t *testing.T, n *node) {
	routes := http.NewServeMux()
	for route, serve := range map[string]func(*pod, http.ResponseWriter, *http.Request) error{
		"/containerLogs/{namespace}/{pod}/{container}": serveLog,
		"/exec/{namespace}/{pod}/{container}":          serveCommand,
	} {
		routes.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
			if p := n.pod(r.PathValue("pod")); p == nil {
				http.NotFound(w, r)
			} else if err := serve(p, w, r); err != nil {
				http.Error(w, err.Error(), http.StatusBadRequest)
			}
		})
	}
	listener, err := net.Listen("tcp", gateway+":"+kubeletPort)
	must(t, err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: routes}}
	server.StartTLS()
	t.Cleanup(server.Close)
}

func serveLog(p *pod, w http.ResponseWriter, r *http.Request) error {
	log, err := os.ReadFile(p.logFile(r.PathValue("container")))
	if err != nil {
		return fmt.Errorf("container %q has not started", r.PathValue("container"))
	}
	_, _ = w.Write(log) // the client may have left
	return nil
}

// serveCommand runs a command without input. The client opens a stream for each of the two
// outputs, and one for the exit code.
func serveCommand(p *pod, w http.ResponseWriter, r *http.Request) error {
	if name := r.PathValue("container"); p.hasSidecar(name) {
		return fmt.Errorf("executable file not found in the container %s", name)
	}
	ctx, cancel := context.WithCancel(p.killed)
	defer cancel()
	cmd, err := p.command(ctx, r.URL.Query()["command"]...)
	if err != nil {
		return err
	}
	conn, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return err
	}
	defer conn.Close()
	// From here on, a failed write means that the client has left, which ends ctx.
	_, _ = fmt.Fprint(conn, upgradeReply)
	session, err := spdystream.NewConnection(conn, true)
	if err != nil {
		return err
	}
	opened := make(chan *spdystream.Stream, 3)
	go func() {
		defer cancel()
		session.Serve(func(s *spdystream.Stream) {
			_ = s.SendReply(http.Header{}, false)
			opened <- s
		})
	}()
	streams := map[string]*spdystream.Stream{}
	for len(streams) < cap(opened) {
		select {
		case s := <-opened:
			streams[s.Headers().Get(corev1.StreamType)] = s
		case <-ctx.Done():
			return nil
		}
	}
	cmd.Stdout, cmd.Stderr = streams[corev1.StreamTypeStdout], streams[corev1.StreamTypeStderr]
	_ = json.NewEncoder(streams[corev1.StreamTypeError]).Encode(statusOf(cmd.Run()))
	for _, s := range streams {
		_ = s.Close()
	}
	<-ctx.Done() // closing the connection first could discard the output
	return nil
}

// statusOf encodes the result of a command.
func statusOf(err error) metav1.Status {
	if err == nil {
		return metav1.Status{Status: metav1.StatusSuccess}
	}
	code := metav1.StatusCause{Type: "ExitCode", Message: fmt.Sprint(exitCode(err))}
	return metav1.Status{
		Status: metav1.StatusFailure, Reason: "NonZeroExitCode",
		Details: &metav1.StatusDetails{Causes: []metav1.StatusCause{code}},
	}
}
