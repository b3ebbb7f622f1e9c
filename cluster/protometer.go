package raftcluster

import (
	"context"
	"fmt"
	"reflect"
	"strings"

	"github.com/asynkron/protoactor-go/cluster"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"example.com/raftactor/cluster/internal/clock"
)

// A protoMeter records Proto.Cluster's own metrics. They are normally recorded by disthash and the
// default cluster context, which the provider replaces. A nil protoMeter does nothing.
type protoMeter struct {
	cluster                   *cluster.Cluster
	spawns, requests, lookups metric.Float64Histogram
	retries                   metric.Int64Counter
	grains                    interface{ Set(int64) }
}

// newProtoMeter returns nil if the cluster has no metrics. It uses reflection, because the oldest
// supported version of Proto.Actor lacks the metrics' type.
func newProtoMeter(c *cluster.Cluster) *protoMeter {
	method := reflect.ValueOf(c).MethodByName("Metrics")
	if !method.IsValid() || method.Type().NumIn() != 0 || method.Type().NumOut() != 1 {
		return nil
	}
	all, m := reflect.Indirect(method.Call(nil)[0]), &protoMeter{cluster: c}
	if all.Kind() == reflect.Struct &&
		copyField(&m.spawns, all, "ClusterActorSpawnDuration") &&
		copyField(&m.requests, all, "ClusterRequestDuration") &&
		copyField(&m.lookups, all, "ClusterResolvePidDuration") &&
		copyField(&m.retries, all, "ClusterRequestRetryCount") &&
		copyField(&m.grains, all, "VirtualActorsCount") {
		return m
	}
	return nil
}

func copyField[T any](to *T, from reflect.Value, name string) (ok bool) {
	if field := from.FieldByName(name); field.IsValid() {
		*to, ok = field.Interface().(T)
	}
	return ok
}

func (m *protoMeter) attributes(kind string, more ...attribute.KeyValue) metric.MeasurementOption {
	system := m.cluster.ActorSystem
	return metric.WithAttributes(append(more, attribute.String("address", system.Address()),
		attribute.String("id", system.ID), attribute.String("clusterkind", kind))...)
}

func (m *protoMeter) onSpawn(kind string, began clock.Instant) {
	if m != nil {
		m.spawns.Record(context.Background(), (clock.Now() - began).Seconds(), m.attributes(kind))
	}
}

func (m *protoMeter) setGrains(count int) {
	if m != nil {
		m.grains.Set(int64(count))
	}
}

func (m *protoMeter) onLookup(r *request) {
	if m != nil {
		m.lookups.Record(context.Background(), (clock.Now() - r.began).Seconds(),
			m.attributes(r.kind))
	}
}

func (m *protoMeter) onRequest(r *request) {
	if m == nil {
		return
	}
	ctx := context.Background()
	name := attribute.String("messagetype", strings.TrimPrefix(fmt.Sprintf("%T", r.message), "*"))
	m.requests.Record(ctx, (clock.Now() - r.began).Seconds(),
		m.attributes(r.kind, name, attribute.String("pidsource", "IIdentityLookup")))
	if r.retries > 0 {
		m.retries.Add(ctx, int64(r.retries), m.attributes(r.kind, name))
	}
}
