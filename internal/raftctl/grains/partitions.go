package grains

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/internal/wire/grainadmin"
	"example.com/raftactor/raftpb"
)

// partitions sends requests to the partitions of one cluster's durable grains.
type partitions struct {
	*dial.Processes
	// groups has an element for each partition. For a missing partition, only err is set.
	groups []dial.GroupStatus
	// hasWaited is true once a request has used up the timeout. The other partitions have had the
	// same time to elect a leader, so later requests are not retried.
	hasWaited bool
}

// findPartitions finds the partitions in the processes in --at and their peers.
func findPartitions(out *print.Printer, p *dial.Processes) (*partitions, error) {
	all, err := p.Discover(out)
	if err != nil {
		return nil, err
	}
	counts, byName := map[string]int{}, map[string]dial.GroupStatus{}
	for _, g := range all {
		if parts := dial.PartitionName.FindStringSubmatch(g.Name); parts != nil {
			count, _ := strconv.ParseUint(parts[2], 10, 16)
			counts[parts[1]], byName[g.Name] = max(int(count), 1), g
		}
	}
	clusters := slices.Sorted(maps.Keys(counts))
	if len(clusters) != 1 {
		return nil, fmt.Errorf("the processes at %s and their peers have the durable grains of %d "+
			"clusters: name the processes of one", strings.Join(p.At, ", "), len(clusters))
	}
	found := &partitions{Processes: p, groups: make([]dial.GroupStatus, counts[clusters[0]])}
	for k := range found.groups {
		g, ok := byName[fmt.Sprintf("%s.durable.%d-of-%d", clusters[0], k, len(found.groups))]
		if found.groups[k] = g; !ok {
			found.groups[k].Err = errors.New("no process has it: name more of them in --at")
		}
	}
	return found, nil
}

func (p *partitions) ofGrain(identity string) int {
	return grainadmin.PartitionOf(identity, len(p.groups))
}

// cutPartition splits the number of a partition off the front of a message ID or an --after
// position.
func (p *partitions) cutPartition(text string) (partition int, rest string, ok bool) {
	number, rest, ok := strings.Cut(text, "-")
	partition, err := strconv.Atoi(number)
	return partition, rest, ok && err == nil && partition < len(p.groups)
}

func (p *partitions) inspect(partition int, i grainadmin.Inspection) (grainadmin.Report, error) {
	data, _ := json.Marshal(i) // it has only plain fields
	return p.ask(partition,
		&raftpb.InspectGrains{Group: p.groups[partition].Name, Inspection: data})
}

func (p *partitions) change(partition int, c grainadmin.Change) (grainadmin.Report, error) {
	if err := p.CheckUnambiguous(p.groups[partition].Name); err != nil {
		return grainadmin.Report{}, err
	}
	data, _ := json.Marshal(c)
	return p.ask(partition, &raftpb.ChangeGrains{Group: p.groups[partition].Name, Change: data})
}

// ask sends a request to the leader of a partition. Unless hasWaited is set, it retries through
// changes of the leader until the timeout. It never repeats a change that may have taken effect.
func (p *partitions) ask(partition int, request proto.Message) (grainadmin.Report, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	_, isInspection := request.(*raftpb.InspectGrains)
	g := &p.groups[partition]
	if p.hasWaited && g.Err == nil {
		g.Group, g.Err = p.Statuses(g.Name, g.Answering())
	}
	for ; ; g.Group, g.Err = p.Statuses(g.Name, g.Answering()) {
		report, err := p.askLeader(ctx, g, request)
		if err == nil {
			return report, nil
		}
		isInDoubt := errors.Is(err, raft.ErrUnknown)
		mayPass := errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrUnreachable)
		if isInDoubt && !isInspection {
			return report, fmt.Errorf("partition %d: %w; look before you repeat it", partition, err)
		}
		if g.Err != nil || !mayPass && !isInDoubt || p.hasWaited ||
			retry.Sleep(ctx, dial.WaitPause) != nil {
			p.hasWaited = p.hasWaited || ctx.Err() != nil
			return report, fmt.Errorf("partition %d: %w", partition, err)
		}
	}
}

func (p *partitions) askLeader(
	ctx context.Context, g *dial.GroupStatus, request proto.Message,
) (report grainadmin.Report, err error) {
	if g.Err != nil {
		return report, g.Err
	}
	if g.Leader == nil {
		return report, fmt.Errorf("%w: no member leads: see raftctl status --all",
			raft.ErrNotLeader)
	}
	reply, err := group.GrainsAt(ctx, p.System, g.Routes.To(g.Leader.Address), request)
	if err == nil {
		err = json.Unmarshal(reply.Report, &report)
	}
	return report, err
}

// pageFlags has the flags of a command whose output can be long.
type pageFlags struct {
	Limit uint32 `default:"100" placeholder:"N" help:"Row limit: 100, or 0 for no limit."`
	After string `placeholder:"POSITION" help:"Continue an earlier output."`
}

// list shows the pages of an inspection, and returns the position of the rest, or "". It skips a
// partition that fails, so that the others are still shown, and returns the error at the end.
func (p *partitions) list(
	i grainadmin.Inspection, pages pageFlags, show func(grainadmin.Report),
) (next string, failures error) {
	partition, end := 0, len(p.groups)
	if i.Identity != nil {
		partition = p.ofGrain(*i.Identity)
		end = partition + 1
	}
	if pages.After != "" {
		first, rest, ok := p.cutPartition(pages.After)
		from, err := base64.RawURLEncoding.DecodeString(rest)
		if !ok || err != nil || first < partition || first >= end {
			return "", fmt.Errorf("--after is %.80q, want the position from an earlier output",
				pages.After)
		}
		partition, i.From = first, from
	}
	for shown := 0; partition < end; {
		if pages.Limit > 0 {
			if i.Limit = int(pages.Limit) - shown; i.Limit <= 0 {
				from := base64.RawURLEncoding.EncodeToString(i.From)
				return fmt.Sprint(partition, "-", from), failures
			}
		}
		report, err := p.inspect(partition, i)
		if errors.Is(err, raft.ErrDenied) || errors.Is(err, raft.ErrFailedPrecondition) {
			return "", err // all other partitions would return the same error
		}
		show(report)
		failures = errors.Join(failures, err)
		shown += len(report.Grains) + len(report.Messages)
		if i.From = report.Next; len(i.From) == 0 {
			partition++
		}
	}
	return "", failures
}
