package hooks

import "context"

type groupKey struct{}

// WithGroup returns a context whose loops over Client.Applied get only the commands of the group
// with this id. With zero, the client chooses the group.
func WithGroup(ctx context.Context, id uint64) context.Context {
	return context.WithValue(ctx, groupKey{}, id)
}

// GroupOf returns the id of a context of [WithGroup], or zero.
func GroupOf(ctx context.Context) uint64 {
	id, _ := ctx.Value(groupKey{}).(uint64)
	return id
}
