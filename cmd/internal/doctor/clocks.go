package doctor

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// How far clocks may be apart. Members judge by their own when a session is over.
const (
	clocksDiffer  = time.Second
	clocksMislead = 30 * time.Second
)

// span is by how much a clock is ahead of ours: something between the two.
type span struct{ least, most time.Duration }

// Clocks compares the clocks of servers with each other and with now, by the date of their
// answers. urls has what to ask, by the servers' names; what does not answer is left out.
func Clocks(ctx context.Context, now func() time.Time, do func(*http.Request) (*http.Response, error), urls map[string]string) Finding {
	const check = "clocks"
	all := map[string]span{"this machine": {}}
	for name, url := range urls {
		if s, err := ahead(ctx, now, do, url); err == nil {
			all[name] = s
		}
	}
	if len(all) == 1 {
		return well(check, "there is no other clock to compare with")
	}
	var apart time.Duration
	between := ""
	for first, a := range all {
		for second, b := range all {
			if d := a.least - b.most; d > apart {
				apart, between = d, fmt.Sprintf("the clock of %s is %s ahead of the clock of %s", first, d.Round(time.Second), second)
			}
		}
	}
	const remedy = "synchronize the clocks with NTP, for example with chrony"
	switch {
	case apart >= clocksMislead:
		return well(check, "%s", between).but(Fault, remedy)
	case apart >= clocksDiffer:
		return well(check, "%s", between).but(Warning, remedy)
	}
	return well(check, "%d clocks agree to within a second, including that of this machine", len(all))
}

// ahead asks one server for the time, which it tells in whole seconds.
func ahead(ctx context.Context, now func() time.Time, do func(*http.Request) (*http.Response, error), url string) (span, error) {
	ask, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return span{}, err
	}
	before := now()
	answer, err := do(ask)
	after := now()
	if err != nil {
		return span{}, err
	}
	if err := answer.Body.Close(); err != nil {
		return span{}, err
	}
	told, err := http.ParseTime(answer.Header.Get("Date"))
	if err != nil {
		return span{}, err
	}
	return span{least: told.Sub(after), most: told.Add(time.Second).Sub(before)}, nil
}
