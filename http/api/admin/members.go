package admin

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"sojourn/http/api"
	"sojourn/http/wire"
	"sojourn/internal/amjson"
)

// Members lists and changes the members of the cluster. A single server lists only itself.
type Members interface {
	// Members returns all configured or discovered members, in no particular order. It also works
	// without a raft leader, and then omits the fields that are unknown.
	Members(ctx context.Context) ([]wire.ClusterMember, error)
	// Remove permanently removes a member from the raft configuration and returns once the change
	// is committed. Promote makes a member a voter. Both return ErrNoMember for an unknown ID, and
	// an *api.ConflictError if the change is unsafe.
	Remove(ctx context.Context, id string) error
	Promote(ctx context.Context, id string) error
}

// ErrNoMember is the 404 error for an unknown member ID.
var ErrNoMember = api.Error{Status: http.StatusNotFound, Message: "No such member: list the members with sojourn members"}

// listMembers responds with the cluster's members, sorted by name. The _queryFilter parameter is
// optional.
func (c Cluster) listMembers(r *api.Request) error {
	members, err := c.Members.Members(r.Context())
	if err != nil {
		return err
	}
	slices.SortFunc(members, func(a, b wire.ClusterMember) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	r.Query = cmp.Or(r.Query, matchAllQuery)
	return writeItems(r, members)
}

// matchAllQuery is the default query string for lists whose _queryFilter is optional.
const matchAllQuery = "_queryFilter=true"

// writeItems encodes items as JSON and responds with those that match the request's _queryFilter.
func writeItems[T any](r *api.Request, items []T) error {
	bodies := make([][]byte, len(items))
	for i, item := range items {
		var err error
		if bodies[i], err = amjson.Marshal(item); err != nil {
			return err
		}
	}
	return api.WriteList(r, bodies)
}

// memberAction returns a handler that calls action with the member ID from the URL path.
func memberAction(action func(context.Context, string) error) func(*api.Request) error {
	return func(r *api.Request) error {
		if err := action(r.Context(), api.ResourceName(r)); err != nil {
			return err
		}
		return api.WriteSuccess(r)
	}
}

// Keys lists and rotates the cluster's signing and encryption keys.
type Keys interface {
	// Keys returns one key ring (a list of key generations) for each key purpose, such as signing
	// authIds.
	Keys(ctx context.Context) ([]wire.KeyRing, error)
	// Rotate creates a new key for each given purpose, such as signing authIds, or for all purposes
	// if none is given. It returns the updated key lists once every member uses the new keys. The
	// keep argument is how long old keys stay valid; nil means the maximum lifetime of their
	// tokens. A refused rotation returns an *api.ConflictError.
	Rotate(ctx context.Context, purposes []string, keep *time.Duration) ([]wire.KeyRing, error)
}

// listKeys responds with the cluster's key rings, which list the key generations for each purpose,
// such as signing authIds.
func (c Cluster) listKeys(r *api.Request) error {
	rings, err := c.Keys.Keys(r.Context())
	if err != nil {
		return err
	}
	r.Query = cmp.Or(r.Query, matchAllQuery)
	return writeItems(r, rings)
}

// rotateKeys rotates the keys that the request body names and responds with their updated key
// rings.
func (c Cluster) rotateKeys(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	req, err := wire.DecodeKeyRotation(body)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	rings, err := c.Keys.Rotate(r.Context(), req.Purposes, req.Keep)
	if err != nil {
		return err
	}
	r.Query = matchAllQuery
	return writeItems(r, rings)
}
