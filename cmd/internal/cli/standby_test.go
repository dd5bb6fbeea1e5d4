package cli

import (
	"strings"
	"testing"
	"time"

	"sojourn/http/wire"
)

func TestPromotionReportsTheDataLossWindow(t *testing.T) {
	at := time.Date(2026, 3, 1, 12, 0, 40, 0, time.UTC)
	p := wire.Promotion{PromotedAt: at, Source: "s2", Members: []string{"s1", "s2"}, MissingEntries: 7}
	known := p
	known.AlreadyPromoted, known.SyncedAt, known.Behind = true, wire.Moment(at.Add(-30*time.Second)), wire.Seconds(30*time.Second)
	for want, p := range map[string]wire.Promotion{
		"promoted the standby site at 2026-03-01T12:00:40Z\nmembers:  s1, s2\nlog from: s2\nbehind:   unknown\nmissing:  at least 7 log entries\n": p,
		"already promoted": known,
		"behind:   at most 30.0s: writes after 2026-03-01T12:00:10Z may be lost\n": known,
	} {
		if got := describePromotion(p); !strings.Contains(got, want) {
			t.Errorf("got %q, want it to contain %q", got, want)
		}
	}
}
