package ui

import (
	"fmt"
	"html/template"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// sharedFuncs returns the functions that all templates can call.
func sharedFuncs() template.FuncMap {
	return template.FuncMap{
		"moment": formatMoment, "minute": formatMinute, "number": Number, "count": Count, "list": List,
		"initial": initial, "sparkline": sparkline, "markup": renderMarkup,
	}
}

// formatMoment renders t as an HTML time element in UTC, with seconds. The console's JavaScript
// converts it to the viewer's time zone.
func formatMoment(t time.Time) template.HTML { return timeElement(t, "2 Jan 2006 15:04:05") }

// formatMinute is like formatMoment, without seconds.
func formatMinute(t time.Time) template.HTML { return timeElement(t, "2 Jan 2006 15:04") }

func timeElement(t time.Time, layout string) template.HTML {
	t = t.UTC()
	return template.HTML(`<time datetime="` + t.Format("2006-01-02T15:04:05Z") + `">` + t.Format(layout) + ` UTC</time>`) //nolint:gosec // contains only formatted times
}

// Number formats n with thousands separators, such as "12,345".
func Number(n int) string {
	s := strconv.Itoa(n)
	var b strings.Builder
	for i, digit := range s {
		if i > 0 && (len(s)-i)%3 == 0 && s[i-1] != '-' {
			b.WriteByte(',')
		}
		b.WriteRune(digit)
	}
	return b.String()
}

// Count formats n with a noun whose plural ends in "s", such as "1 user" or "1,200 users".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return Number(n) + " " + noun
}

// List joins names in the form "a, b and c".
func List(names []string) string {
	if len(names) < 2 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:len(names)-1], ", ") + " and " + names[len(names)-1]
}

// Ago formats an elapsed time approximately, such as "5 minutes ago".
func Ago(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d < 2*time.Minute:
		return "a moment ago"
	case d < 2*time.Hour:
		return fmt.Sprintf("%d minutes ago", int(d.Minutes()))
	case d < 2*day:
		return fmt.Sprintf("%d hours ago", int(d.Hours()))
	}
	return fmt.Sprintf("%d days ago", d/day)
}

// initial returns the first letter or digit of name in upper case, for use as an icon.
func initial(name string) string {
	for _, c := range name {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return string(unicode.ToUpper(c))
		}
	}
	return "?"
}

// sparkline renders values as a small line chart without axes.
func sparkline(values []int) template.HTML {
	const width, height, margin = 120, 28, 2
	peak := 1
	for _, value := range values {
		peak = max(peak, value)
	}
	var points strings.Builder
	for i, value := range values {
		fmt.Fprintf(&points, "%d,%d ", i*width/max(1, len(values)-1), height-margin-value*(height-2*margin)/peak)
	}
	return template.HTML(fmt.Sprintf( //nolint:gosec // contains only numbers
		`<svg class="sparkline" viewBox="0 0 %d %d" preserveAspectRatio="none" aria-hidden="true"><polyline points="%s"/></svg>`, width, height, points.String()))
}

// renderMarkup converts a description from the reference documentation to HTML. Backticks mark code.
func renderMarkup(text string) template.HTML {
	var html strings.Builder
	for i, part := range strings.Split(text, "`") {
		if part = template.HTMLEscapeString(part); i%2 == 1 {
			part = "<code>" + part + "</code>"
		}
		html.WriteString(part)
	}
	return template.HTML(html.String()) //nolint:gosec // all parts are escaped
}
