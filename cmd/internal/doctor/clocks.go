package doctor

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// These are the limits on clock skew. Skew matters because each member uses its own clock to decide
// when a session expires.
const (
	skewWarningThreshold = time.Second
	skewFailureThreshold = 30 * time.Second
)

// offsetRange bounds how far a server's clock is ahead of the local clock.
type offsetRange struct{ lower, upper time.Duration }

// CheckClockSkew compares the clocks of servers with each other and with the local clock, using the
// Date header of their responses. urls maps each server's name to the URL to request. Servers that
// do not respond are skipped.
func CheckClockSkew(ctx context.Context, now func() time.Time, roundTrip func(*http.Request) (*http.Response, error), urls map[string]string) Finding {
	const check = "clocks"
	offsets := map[string]offsetRange{"this machine": {}}
	for name, url := range urls {
		if s, err := measureClockOffset(ctx, now, roundTrip, url); err == nil {
			offsets[name] = s
		}
	}
	if len(offsets) == 1 {
		return newFinding(check, "there is no other clock to compare with")
	}
	var maxSkew time.Duration
	description := ""
	for first, a := range offsets {
		for second, b := range offsets {
			if d := a.lower - b.upper; d > maxSkew {
				maxSkew, description = d, fmt.Sprintf("the clock of %s is %s ahead of the clock of %s", first, d.Round(time.Second), second)
			}
		}
	}
	const remedy = "synchronize the clocks with NTP, for example with chrony"
	switch {
	case maxSkew >= skewFailureThreshold:
		return newFinding(check, "%s", description).withRemedy(Failure, remedy)
	case maxSkew >= skewWarningThreshold:
		return newFinding(check, "%s", description).withRemedy(Warning, remedy)
	}
	return newFinding(check, "%d clocks agree to within a second, including that of this machine", len(offsets))
}

// measureClockOffset requests url and returns how far the server's clock is ahead of the local
// clock, which the function now reads. The result is a range, because the request takes time and
// the Date header has a resolution of one second.
func measureClockOffset(ctx context.Context, now func() time.Time, roundTrip func(*http.Request) (*http.Response, error), url string) (offsetRange, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return offsetRange{}, err
	}
	before := now()
	resp, err := roundTrip(req)
	after := now()
	if err != nil {
		return offsetRange{}, err
	}
	if err := resp.Body.Close(); err != nil {
		return offsetRange{}, err
	}
	serverTime, err := http.ParseTime(resp.Header.Get("Date"))
	if err != nil {
		return offsetRange{}, err
	}
	return offsetRange{lower: serverTime.Sub(after), upper: serverTime.Add(time.Second).Sub(before)}, nil
}
