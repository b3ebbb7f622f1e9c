package raftactor_test

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor"
)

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
	queue, err := raftactor.Open(newSystem(), "jobs", raftactor.Options{}, applyToQueue)
	check(err)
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
