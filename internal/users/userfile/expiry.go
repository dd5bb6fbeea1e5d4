package userfile

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// decodeExpiry decodes an account's expiry date, and disables an account that has already expired.
// Sojourn cannot expire accounts later, so a future date is noted as not imported. The entry is
// invalid if the date cannot be parsed, or is past or future depending on the order of day and month.
func (u *entry) decodeExpiry(f field, name fieldName) error {
	s, err := f.single()
	if err != nil {
		return err
	}
	dates, never := parseExpiry(name.key, s)
	if never || !f.isTruthy() && len(dates) == 0 {
		u.leaveOut(f, "the account does not expire")
		return nil
	}
	isFuture := u.reader.options.Now.Before
	isPast := func(date time.Time) bool { return !isFuture(date) }
	switch future, past := slices.ContainsFunc(dates, isFuture), slices.ContainsFunc(dates, isPast); {
	case future && past:
		return fmt.Errorf("%.40q is in the past or in the future, depending on whether the day or the month comes first: write it as YYYY-MM-DD", s)
	case past:
		u.disabled = true
		u.store(f, targetStatus+" (an expired account is disabled)")
	case future:
		u.leaveOut(f, "Sojourn cannot disable an account at a later date")
		u.noteNotImported("an account expiry date")
	default:
		return fmt.Errorf("%.40q is not a date: write it as YYYY-MM-DD, or drop the field", s)
	}
	return nil
}

// parseExpiry returns the times that the value s of an expiry field can mean. never is true for a
// value that stands for no expiry.
func parseExpiry(key, s string) (dates []time.Time, never bool) {
	n, err := strconv.ParseInt(s, 10, 64)
	switch {
	case err == nil && key == "accountexpires": // Active Directory: 100 ns intervals since 1601
		const secondsFrom1601To1970 = 11644473600
		return []time.Time{time.Unix(n/1e7-secondsFrom1601To1970, 0)}, n <= 0 || n >= 1<<62
	case err == nil && key == "shadowexpire": // Unix shadow file: days since 1970
		return []time.Time{time.Unix(min(n, 1<<31)*24*60*60, 0)}, n < 0
	}
	if digits, ok := strings.CutPrefix(s, "/Date("); ok { // PowerShell's JSON
		if millis, err := strconv.ParseInt(strings.TrimSuffix(digits, ")/"), 10, 64); err == nil {
			return []time.Time{time.UnixMilli(millis)}, false
		}
	}
	return parseDate(s), false
}

// parseDate returns every time that s can mean, such as two for 1/2/2020. Except in the standard
// layouts, it ignores the time of day.
func parseDate(s string) (dates []time.Time) {
	for _, layout := range []string{"20060102150405Z0700", time.RFC3339, time.DateTime, "Jan 2, 2006", "January 2, 2006", "2 Jan 2006", "2 January 2006"} {
		if at, err := time.Parse(layout, s); err == nil {
			return []time.Time{at}
		}
	}
	day, _, _ := strings.Cut(strings.Replace(s, "T", " ", 1), " ")
	for _, layout := range []string{"2006-1-2", "2006/1/2", "20060102", "2.1.2006", "1/2/2006", "2/1/2006", "1-2-2006", "2-1-2006", "2-Jan-2006"} {
		if at, err := time.Parse(layout, day); err == nil {
			dates = append(dates, at)
		}
	}
	return dates
}
