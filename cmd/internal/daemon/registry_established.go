package daemon

import (
	"context"
	"fmt"
	"time"

	"sojourn/cluster/runs"
	"sojourn/internal/realm"
)

// foundingTime is how long after each other the members register who found a cluster
// together, with what their clocks differ.
const foundingTime = time.Minute

// Established reports whether other members have been in the cluster for longer than those
// who have just founded it: one of their runs is over, or began a while ago.
func (r *runRegistry) Established(ctx context.Context) (bool, error) {
	stored, err := r.documents.Documents(ctx, realm.KindIncarnation, realm.Root)
	if err != nil {
		return false, fmt.Errorf("read process registry: %w", err)
	}
	for _, d := range stored {
		if d.ID == r.folder {
			continue
		}
		f, err := runs.Decode(d.Body)
		if err != nil {
			return false, fmt.Errorf("process registry entry of member %s: %w", d.ID, err)
		}
		if len(f.Retired) > 0 || f.Current != "" && r.now().Sub(f.Since) > foundingTime {
			return true, nil
		}
	}
	return false, nil
}
