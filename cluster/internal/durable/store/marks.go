package store

import (
	"iter"
	"strings"
)

// A Mark is stored for a letter that is suspected of crashing its process. It tells the next leader
// what was running.
type Mark struct {
	Step Step
	// IsAlone reports that the step runs without any other letter in its process. It is false for
	// Pause.
	IsAlone bool
	// Until is the end of a Pause.
	Until uint64
}

// A Step is what a leader does for a marked letter. The constants are stored.
type Step string

const (
	// Turn means that the grain handles the letter.
	Turn Step = "t"
	// Start means that the grain starts in order to handle the letter.
	Start Step = "s"
	// Pause means that no letter may start the grain for some time.
	Pause Step = "p"
)

func (m Mark) encode() string {
	switch {
	case m.Step == Pause:
		return string(Pause) + number(m.Until)
	case m.IsAlone:
		return strings.ToUpper(string(m.Step))
	}
	return string(m.Step)
}

func decodeMark(value string) Mark {
	if until, ok := strings.CutPrefix(value, string(Pause)); ok {
		return Mark{Step: Pause, Until: numberIn(until)}
	}
	step := strings.ToLower(value)
	return Mark{Step: Step(step), IsAlone: step != value}
}

// Mark returns the mark of a letter, or the zero Mark.
func (p *Pending) Mark(k LetterKey) Mark { return decodeMark(p.rows.get(watchRow + string(k))) }

// PutMark replaces the mark of a letter. The zero Mark removes it.
func (p *Pending) PutMark(k LetterKey, m Mark) { p.put(watchRow+string(k), m.encode()) }

// Marks yields the marks that are committed at the time of the call.
func (t *Table) Marks() iter.Seq2[LetterKey, Mark] {
	committed := t.copy()
	return func(yield func(LetterKey, Mark) bool) {
		for key, value := range committed.scan(watchRow, "") {
			if !yield(LetterKey(key[len(watchRow):]), decodeMark(value)) {
				return
			}
		}
	}
}

// Began returns the time that [Pending.SetBegan] has stored, or zero.
func (p *Pending) Began() uint64 { return numberIn(p.rows.get(beganRow)) }

// SetBegan stores the time at which a leader started and found due letters.
func (p *Pending) SetBegan(time uint64) { p.put(beganRow, number(time)) }

// ClearBegan removes the time that SetBegan has stored, if any.
func (p *Pending) ClearBegan() {
	if p.rows.get(beganRow) != "" {
		p.put(beganRow, "")
	}
}
