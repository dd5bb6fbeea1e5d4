package metrics

import (
	"context"
	"time"

	"sojourn/internal/telemetry"
)

// Measured is what shows how quick a member is, from the start of its process: work that is the
// same at all of them. What else a login takes depends on who logs in, and by which journey.
type Measured struct {
	// Password is the check of one against a hash as this program makes them, Session the
	// storing of what comes of it, at the member that leads. Flush is that of the own disk.
	Password, Session, Flush telemetry.Snapshot
}

// Pace tells how quick a member is.
type Pace struct {
	Measured func() Measured

	past past[Measured]
}

// Medians are those of the last minutes, in seconds: of a login, which is the check of a password
// and the storing of a session together, and of a flush. Nil is one of which there was none.
func (p *Pace) Medians() (login, flush *float64) {
	now := p.Measured()
	was := p.past.since(time.Now(), now)
	median := func(now, was *telemetry.Snapshot) *float64 {
		late := now.Sub(was)
		if late.Count() == 0 {
			return nil
		}
		return new(late.Quantile(0.5).Round(100 * time.Microsecond).Seconds())
	}
	login = median(&now.Password, &was.Password)
	if stored := median(&now.Session, &was.Session); login == nil {
		login = stored
	} else if stored != nil {
		*login += *stored
	}
	return login, median(&now.Flush, &was.Flush)
}

// Tend remembers what was measured, so that Medians are about the last minutes, until ctx ends.
func (p *Pace) Tend(ctx context.Context) {
	look := time.NewTicker(keepEvery)
	defer look.Stop()
	for {
		p.Medians()
		select {
		case <-look.C:
		case <-ctx.Done():
			return
		}
	}
}
