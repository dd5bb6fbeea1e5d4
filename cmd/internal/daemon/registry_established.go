package daemon

import (
	"context"
	"fmt"
	"time"

	"sojourn/cluster/incarnation"
	"sojourn/internal/realm"
)

// bootstrapWindow is the maximum time between the registrations of members that bootstrap a cluster
// together, including their clock skew.
const bootstrapWindow = time.Minute

// IsClusterEstablished reports whether the cluster existed before this member started, as opposed
// to being bootstrapped now. That is the case if the store records that a process of another member
// has ended, or that one registered more than bootstrapWindow ago.
func (r *incarnationRegistry) IsClusterEstablished(ctx context.Context) (bool, error) {
	stored, err := r.documents.Documents(ctx, realm.KindIncarnation, realm.Root)
	if err != nil {
		return false, fmt.Errorf("read process registry: %w", err)
	}
	for _, d := range stored {
		if d.ID == r.storeID {
			continue
		}
		entry, err := incarnation.Decode(d.Body)
		if err != nil {
			return false, fmt.Errorf("process registry entry of member %s: %w", d.ID, err)
		}
		if len(entry.Retired) > 0 || entry.Current != "" && r.now().Sub(entry.Since) > bootstrapWindow {
			return true, nil
		}
	}
	return false, nil
}
