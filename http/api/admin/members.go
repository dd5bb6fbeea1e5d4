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

// Members are the members of the cluster; a member alone lists itself.
type Members interface {
	// Members lists all that are configured or were heard of, in any order. It
	// answers without a leader as well: what is not known then is left out.
	Members(ctx context.Context) ([]wire.ClusterMember, error)
	// Remove takes a member out of the configuration for good and returns when
	// that is committed; Promote gives it a vote. ErrNoMember is certain absence,
	// an *api.ConflictError says why it must not be done.
	Remove(ctx context.Context, id string) error
	Promote(ctx context.Context, id string) error
}

// ErrNoMember says that no member has an id.
var ErrNoMember = api.Error{Status: http.StatusNotFound, Message: "No such member: list the members with sojourn members"}

// members lists by name. Without a filter, all are meant.
func (c Cluster) members(r *api.Request) error {
	all, err := c.Members.Members(r.Context())
	if err != nil {
		return err
	}
	slices.SortFunc(all, func(a, b wire.ClusterMember) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	r.Query = cmp.Or(r.Query, everything)
	return list(r, all)
}

// everything is the query of those who leave the filter out.
const everything = "_queryFilter=true"

func list[T any](r *api.Request, all []T) error {
	bodies := make([][]byte, len(all))
	for i, one := range all {
		var err error
		if bodies[i], err = amjson.Marshal(one); err != nil {
			return err
		}
	}
	return api.AnswerList(r, bodies)
}

func memberAction(do func(context.Context, string) error) func(*api.Request) error {
	return func(r *api.Request) error {
		if err := do(r.Context(), api.ResourceName(r)); err != nil {
			return err
		}
		return api.Success(r)
	}
}

// Keys are the keys that the cluster signs and encrypts with.
type Keys interface {
	// Keys lists the rings.
	Keys(ctx context.Context) ([]wire.KeyRing, error)
	// Rotate makes new generations of the purposes, of all for none, and returns
	// their rings when every member uses them. Those before are accepted for keep;
	// nil is for as long as what they protect may live. An *api.ConflictError says
	// why it was not done.
	Rotate(ctx context.Context, purposes []string, keep *time.Duration) ([]wire.KeyRing, error)
}

func (c Cluster) keys(r *api.Request) error {
	all, err := c.Keys.Keys(r.Context())
	if err != nil {
		return err
	}
	r.Query = cmp.Or(r.Query, everything)
	return list(r, all)
}

func (c Cluster) rotate(r *api.Request) error {
	body, err := r.Body()
	if err != nil {
		return err
	}
	in, err := wire.DecodeKeyRotation(body)
	if err != nil {
		return api.BadRequest(err.Error())
	}
	all, err := c.Keys.Rotate(r.Context(), in.Purposes, in.Keep)
	if err != nil {
		return err
	}
	r.Query = everything
	return list(r, all)
}
