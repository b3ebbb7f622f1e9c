// These examples have states that depend on time: a lock with a lease, and a queue of jobs.

package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
)

type lock struct {
	Owner string
	Token uint64
	Until time.Time
}

// A claim takes the lock, or renews it. A Lease of zero releases it.
type claim struct {
	raftactor.Meta
	Owner string
	Lease time.Duration
}

// applyClaim returns the lock, so the caller sees whether it is the owner.
func applyClaim(l *lock, c claim) (lock, error) {
	if !c.Time.Before(l.Until) { // the lock is free, or its lease has expired
		*l = lock{Owner: c.Owner, Token: c.Index}
	}
	if l.Owner == c.Owner {
		l.Until = c.Time.Add(c.Lease)
	}
	return *l, nil
}

// Alarm schedules an empty claim for the end of the lease, which frees the lock.
func (l *lock) Alarm() (at time.Time, command claim, ok bool) {
	return l.Until, claim{}, l.Owner != ""
}

// A distributed lock takes its time and its fencing token from Meta.
func ExampleMeta() {
	ctx := context.Background()
	v, err := raftactor.Open(actor.NewActorSystem(), "lock", raftactor.Options{}, applyClaim)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	take := func(owner string, lease time.Duration) lock {
		l, err := v.Propose(ctx, claim{Owner: owner, Lease: lease})
		if err != nil {
			panic(err)
		}
		return l
	}
	first := take("ann", time.Hour)
	fmt.Println("the owner is", take("bob", time.Hour).Owner)
	take("ann", 0)
	second := take("bob", time.Hour)
	fmt.Println(second.Owner, "has a higher token:", second.Token > first.Token)
	// Output:
	// the owner is ann
	// bob has a higher token: true
}

// The state has the method Alarm, so the leader proposes its command when the time has come.
func ExampleAlarmer() {
	ctx := context.Background()
	v, err := raftactor.Open(actor.NewActorSystem(), "lock", raftactor.Options{}, applyClaim)
	if err != nil {
		panic(err)
	}
	defer v.Close(ctx)
	for change, err := range v.Watch(ctx) {
		if err != nil {
			panic(err)
		}
		switch {
		case change.Command == nil:
			v.Submit(ctx, claim{Owner: "ann", Lease: 50 * time.Millisecond})
		case change.Result.Owner == "":
			fmt.Println("the lock has expired")
			return
		case change.Command.Owner != "":
			fmt.Println(change.Result.Owner, "has the lock")
		}
	}
	// Output:
	// ann has the lock
	// the lock has expired
}

const (
	attemptsMax = 3
	keepKeys    = 24 * time.Hour
	// timersMax bounds the work of one command. After an outage, all timers may be due at once.
	timersMax = 1000
)

type Queue struct {
	Jobs   raftactor.Map[uint64, Job]    // by ID
	Ready  raftactor.Map[uint64, Job]    // the jobs that wait for a worker
	Keys   raftactor.Map[string, uint64] // the ID for each idempotency key
	Timers raftactor.Map[string, Timer]  // in the order of their times
}

type Job struct {
	ID      uint64
	Task    string
	Attempt int
}

// A Timer ends the attempt of a job, or the time for which a key is kept.
type Timer struct {
	At  time.Time
	Job Job
	Key string
}

type Command struct {
	raftactor.Meta
	Op        string
	Key, Task string        // submit
	Lease     time.Duration // take
	Job       Job           // finish
	Timer     string        // expire
}

var ErrEmpty, ErrStale = errors.New("no job is ready"), errors.New("the attempt has ended")

func applyToQueue(q *Queue, c Command) (Job, error) {
	switch c.Op {
	case "submit":
		if id, ok := q.Keys.Get(c.Key); ok {
			return Job{ID: id}, nil
		}
		q.Jobs.Set(c.Index, Job{ID: c.Index, Task: c.Task})
		q.Ready.Set(c.Index, Job{ID: c.Index, Task: c.Task})
		q.Keys.Set(c.Key, c.Index)
		q.schedule(c, Timer{At: c.Time.Add(keepKeys), Key: c.Key})
		return Job{ID: c.Index}, nil
	case "take":
		for id, job := range q.Ready.All() {
			job.Attempt++
			q.Jobs.Set(id, job)
			q.Ready.Delete(id)
			q.schedule(c, Timer{At: c.Time.Add(c.Lease), Job: job})
			return job, nil
		}
		return Job{}, ErrEmpty
	case "finish":
		if job, ok := q.Jobs.Get(c.Job.ID); !ok || job != c.Job {
			return Job{}, ErrStale
		}
		q.Jobs.Delete(c.Job.ID)
		q.Ready.Delete(c.Job.ID)
		return c.Job, nil
	case "expire":
		q.expire(c.Time)
		return Job{}, nil
	}
	return Job{}, fmt.Errorf("unknown operation %q", c.Op)
}

func (q *Queue) schedule(c Command, t Timer) {
	q.Timers.Set(fmt.Sprintf("%020d/%d", t.At.UnixMilli(), c.Index), t)
}

func (q *Queue) expire(now time.Time) {
	count := 0
	for name, t := range q.Timers.All() {
		if count++; t.At.After(now) || count > timersMax {
			return
		}
		q.Timers.Delete(name)
		switch job, _ := q.Jobs.Get(t.Job.ID); {
		case t.Job.ID == 0:
			q.Keys.Delete(t.Key)
		case job != t.Job: // it is finished
		case job.Attempt < attemptsMax:
			q.Ready.Set(job.ID, job)
		default:
			q.Jobs.Delete(job.ID)
		}
	}
}

// Alarm asks for the command "expire" at the time of the first timer. The command names that timer,
// so the alarm changes with each batch, even if the time does not.
func (q *Queue) Alarm() (at time.Time, c Command, ok bool) {
	for name, t := range q.Timers.All() {
		return t.At, Command{Op: "expire", Timer: name}, true
	}
	return at, c, false
}

var hasWork = raftactor.NewQuery("has-work", func(q *Queue, _ struct{}) (bool, error) {
	return q.Ready.Len() > 0, nil
})

// This queue gives a job to the next worker if the first does not finish it in time. It also keeps
// idempotency keys for a day, so a caller can safely repeat a submission.
func ExampleAlarmer_jobQueue() {
	ctx := context.Background()
	queue, err := raftactor.Open(actor.NewActorSystem(), "jobs", raftactor.Options{}, applyToQueue)
	if err != nil {
		panic(err)
	}
	defer queue.Close(ctx)
	submit := Command{Op: "submit", Key: "order-17", Task: "send the invoice"}
	first, _ := queue.Propose(ctx, submit)
	again, _ := queue.Propose(ctx, submit)
	fmt.Println("the same job:", first.ID == again.ID)

	// The first worker hangs.
	lost, _ := queue.Propose(ctx, Command{Op: "take", Lease: 50 * time.Millisecond})
	for isReady, err := range hasWork.Watch(ctx, queue, struct{}{}) {
		if isReady || err != nil {
			break
		}
	}
	job, _ := queue.Propose(ctx, Command{Op: "take", Lease: time.Minute})
	fmt.Println(job.Task, "in attempt", job.Attempt)
	for _, finished := range []Job{lost, job} {
		_, err = queue.Propose(ctx, Command{Op: "finish", Job: finished})
		fmt.Println(err)
	}
	// Output:
	// the same job: true
	// send the invoice in attempt 2
	// the attempt has ended
	// <nil>
}
