package raft

import (
	"log/slog"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/platform/logging"
)

// NewSlogHandler returns a slog.Handler that logs to an hclog.Logger. Proto.Actor logs to slog.
// With this handler, its records appear in the program's hclog.Logger:
//
//	actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger {
//		return slog.New(raft.NewSlogHandler(logger.Named("actors")))
//	}))
//
// A level between two of hclog's levels becomes the lower one, and a level below Debug becomes
// Trace. An attribute "a" in a group "g" gets the key "g.a". hclog stamps each line with the
// current time, so a record that is written more than a second late also gets its original time,
// under the key "logged-at". If the hclog.Logger has IncludeLocation, set AdditionalLocationOffset
// to 3.
func NewSlogHandler(logger hclog.Logger) slog.Handler { return logging.NewHandler(logger) }
