package fleet

import (
	"context"
	"fmt"
	"strings"
)

// AddStandbySite starts n members as a standby site for disaster recovery (the setting
// cluster.standby), and returns their indexes once all are listening. Any member added to the fleet
// afterward is a standby member too.
func (f *Fleet) AddStandbySite(ctx context.Context, n int) ([]int, error) {
	f.firstStandby = len(f.members)
	var added []int
	for range n {
		added = append(added, len(f.members))
		if err := f.addMember(ctx, 1, false); err != nil {
			return nil, err
		}
	}
	return added, nil
}

func (f *Fleet) isStandby(i int) bool { return f.firstStandby > 0 && i >= f.firstStandby }

// RestartFenced restarts member i of the former primary site after a failover, and verifies that it
// is fenced: it must log that and exit instead of serving. If early is true, it must exit even
// before it listens. The member no longer counts as part of the fleet afterward.
func (f *Fleet) RestartFenced(ctx context.Context, i int, early bool) error {
	m := f.members[i]
	m.retired = true
	if listening := f.Restart(ctx, i) == nil; listening {
		if early {
			return fmt.Errorf("fleet: %s started although it is fenced", m.name)
		}
		if err := m.process.waitForExit(f.cfg.Timeout); err != nil {
			return fmt.Errorf("fleet: %s was not fenced: %w\n%s", m.name, err, f.LogTail(i))
		}
		m.process = nil
	}
	if !strings.Contains(f.LogTail(i), "this member is fenced") {
		return fmt.Errorf("fleet: %s did not log that it is fenced:\n%s", m.name, f.LogTail(i))
	}
	return nil
}
