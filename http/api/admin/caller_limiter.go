package admin

import (
	"context"
	"hash/maphash"
	"time"

	"sojourn/internal/unavailable"
)

// turns have each person ask one thing at a time where an answer takes a second of a member's work:
// whoever asks a hundred at once waits for them, and nobody else does. Few share a place by chance.
type turns struct {
	seed   maphash.Seed
	places [256]chan struct{}
}

// waiting is how long somebody waits for the own questions.
const waiting = 5 * time.Second

func newTurns() *turns {
	t := &turns{seed: maphash.MakeSeed()}
	for i := range t.places {
		t.places[i] = make(chan struct{}, 1)
	}
	return t
}

// take waits for somebody's turn, which leave ends.
func (t *turns) take(ctx context.Context, who string) (leave func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, waiting)
	defer cancel()
	place := t.places[maphash.String(t.seed, who)%uint64(len(t.places))]
	select {
	case place <- struct{}{}:
		return func() { <-place }, nil
	case <-ctx.Done():
		return nil, &unavailable.Error{Reason: "too many concurrent requests from this caller: send one at a time", RetryAfter: waiting}
	}
}
