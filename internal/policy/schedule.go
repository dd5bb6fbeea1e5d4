package policy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

type scheduleFields struct {
	typed
	StartTime, EndTime  string
	StartDay, EndDay    string
	StartDate, EndDate  string
	EnforcementTimeZone string
}

// span is an inclusive range, which wraps around if its end is before its start.
type span struct {
	first, last int
	isSet       bool
}

func (s span) contains(n int) bool {
	if s.last < s.first {
		return n >= s.first || n <= s.last
	}
	return !s.isSet || s.first <= n && n <= s.last
}

// parseSpan parses the fields start<name> and end<name>.
func parseSpan(name, example, first, last string, parse func(string) (int, bool)) (span, error) {
	if first == "" && last == "" {
		return span{}, nil
	}
	start, isStartValid := parse(first)
	end, isEndValid := parse(last)
	if !isStartValid || !isEndValid {
		return span{}, fmt.Errorf("start%s and end%s must both have a value such as %s", name, name, example)
	}
	return span{first: start, last: end, isSet: true}, nil
}

func minuteOf(t time.Time) int { return t.Hour()*60 + t.Minute() }

func dateOf(t time.Time) int { return t.Year()*1000 + t.YearDay() }

// schedule compiles the condition SimpleTime.
func (c compiler) schedule(f scheduleFields) (test, error) {
	minutes, timeErr := parseSpan("Time", "09:00", f.StartTime, f.EndTime, func(s string) (int, bool) {
		t, err := time.Parse("15:4", s)
		return minuteOf(t), err == nil
	})
	days, dayErr := parseSpan("Day", "mon", f.StartDay, f.EndDay, func(s string) (int, bool) {
		day := slices.Index([]string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}, strings.ToLower(s))
		return day, day >= 0
	})
	dates, dateErr := parseSpan("Date", "2030:12:31", f.StartDate, f.EndDate, func(s string) (int, bool) {
		t, err := time.Parse("2006:1:2", s)
		return dateOf(t), err == nil
	})
	zone, zoneErr := c.timeZone(f.EnforcementTimeZone)
	if err := cmp.Or(timeErr, dayErr, dateErr, zoneErr); err != nil {
		return nil, err
	}
	if dates.last < dates.first || !minutes.isSet && !days.isSet && !dates.isSet {
		return nil, errors.New("SimpleTime needs a range of times, days or dates, and startDate must not be after endDate")
	}
	return func(req *Request) result {
		now := req.Now.In(zone)
		r := result{truth: truthOf(minutes.contains(minuteOf(now)) && days.contains(int(now.Weekday())) && dates.contains(dateOf(now)))}
		_, r.changes = now.ZoneBounds()
		const day = 24 * 60
		addBoundary := func(minute int) {
			wait := (minute-minuteOf(now)+day-1)%day + 1
			r.changes = earliest(r.changes, now.Truncate(time.Minute).Add(time.Duration(wait)*time.Minute))
		}
		if minutes.isSet {
			addBoundary(minutes.first)
			addBoundary(minutes.last + 1)
		}
		if days.isSet || dates.isSet {
			addBoundary(0)
		}
		return r
	}, nil
}

// timeZone finds a zone such as "Europe/Paris" or "GMT+1:00". The default is UTC, on which all members agree.
func (c compiler) timeZone(name string) (*time.Location, error) {
	if offset, isGMT := strings.CutPrefix(name, "GMT"); isGMT && len(offset) > 1 && strings.Contains("+-", offset[:1]) {
		for _, layout := range []string{"15:04", "1504", "15"} {
			if t, err := time.Parse(layout, offset[1:]); err == nil {
				seconds := minuteOf(t) * 60
				if offset[0] == '-' {
					seconds = -seconds
				}
				return time.FixedZone(name, seconds), nil
			}
		}
	}
	zone, err := c.loadLocation(name)
	if err != nil || name == "Local" {
		return nil, fmt.Errorf("the enforcementTimeZone %.80q is unknown: use a name such as Europe/Paris, or an offset such as GMT+1:00", name)
	}
	return zone, nil
}
