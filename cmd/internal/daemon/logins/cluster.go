package logins

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"sojourn/cluster/placement"
	"sojourn/http/clientstatus"
	"sojourn/http/logbook"
	"sojourn/internal/unavailable"
)

// Peers sends login history requests to the other members.
type Peers interface {
	// Members returns all live members, including this member.
	Members() []placement.Member
	// Call sends an encoded request to Cluster.ServePeer on member m and returns the encoded
	// response.
	Call(ctx context.Context, m placement.Member, request []byte) ([]byte, error)
}

// Cluster queries the login histories of all members and merges the results.
type Cluster struct {
	History *History
	Events  *Events
	// Clients holds this member's records of OAuth clients, which are queried in the same way.
	Clients *clientstatus.Recorder
	Self    placement.MemberID
	Peers   Peers
	// LocalStatus returns this member's version and latency statistics.
	LocalStatus func() MemberStatus
	Log         *slog.Logger
}

// Timeouts for the response of a member. Queries that read history files get the longer timeout.
// The data of a member that times out is missing from the result.
const (
	queryTimeout     = time.Second
	fileQueryTimeout = 5 * time.Second
)

// peerRequest is a login history request between members. Members of earlier releases understand
// only Logins and Figures, and return an empty response for the other fields.
type peerRequest struct {
	Logins  *logbook.Query `json:"logins,omitempty"`
	Figures bool           `json:"figures,omitempty"`
	// Within is the path of a realm. It restricts the requested login statistics to that realm and
	// its subrealms. If it is empty, they cover all realms.
	Within string `json:"figuresWithin,omitempty"`
	// Filter restricts two kinds of request to another member. In a request to count logins
	// (CountBy), it selects the logins to count. In a request to look up logins by ID (LoginIDs),
	// only its Since time applies, and older records are not searched.
	Filter   *logbook.Query `json:"of,omitempty"`
	CountBy  logbook.By     `json:"count,omitempty"`
	LoginIDs []string       `json:"known,omitempty"`
	Member   bool           `json:"member,omitempty"`
	// Clients requests the activity of OAuth clients.
	Clients []clientstatus.Key `json:"clients,omitempty"`
	// Traffic requests the counts of a journey.
	Traffic *logbook.TrafficQuery `json:"traffic,omitempty"`
	// Events requests the entries of timelines that are not logins.
	Events *logbook.Query `json:"events,omitempty"`
}

// peerResponse is a member's response to a peerRequest. Only the field that was requested is set.
type peerResponse struct {
	Logins  []logbook.Login  `json:"logins,omitempty"`
	Figures *logbook.Figures `json:"figures,omitempty"`
	Counts  []logbook.Count  `json:"counts,omitempty"`
	Member  *MemberStatus    `json:"member,omitempty"`
	Clients *clientReport    `json:"clients,omitempty"`
	Traffic *trafficReport   `json:"traffic,omitempty"`
	Events  []logbook.Event  `json:"events,omitempty"`
}

// Logins returns the most recent logins that match q, from all members.
func (c Cluster) Logins(ctx context.Context, q logbook.Query) ([]logbook.Login, error) {
	for widened := q; ; widened.Limit = min(limitGrowthFactor*widened.Limit, logbook.MaxLimit) {
		responses, err := c.broadcast(ctx, peerRequest{Logins: &widened})
		if err != nil {
			return nil, err
		}
		all, truncated := mergeResponses(responses), false
		var horizon time.Time // a truncated response may have omitted logins older than this time
		for _, resp := range responses {
			if n := len(resp.Logins); n >= widened.Limit {
				truncated, horizon = true, laterOf(horizon, resp.Logins[n-1].Latest)
			}
		}
		if all, err = c.resolveUnfinished(ctx, all); err != nil {
			return nil, err
		}
		// Each member has already filtered its own logins, but apply the query again to the merged
		// list. Merging several members' records of one login can change its outcome, and members
		// of earlier releases ignore some query fields.
		all = slices.DeleteFunc(all, func(l logbook.Login) bool { return !q.Matches(&l) })
		if !truncated || widened.Limit >= logbook.MaxLimit || len(all) >= q.Limit && !all[q.Limit-1].Latest.Before(horizon) {
			return all[:min(len(all), q.Limit)], nil
		}
	}
}

// limitGrowthFactor multiplies the limit of a query that is repeated because too few logins
// remained after merging and filtering.
const limitGrowthFactor = 4

// mergeResponses combines the logins that the members returned into one list, newest first. Records
// with the same ID become one login.
func mergeResponses(responses []peerResponse) []logbook.Login {
	lists := make([][]logbook.Login, len(responses))
	for i, resp := range responses {
		lists[i] = resp.Logins
	}
	return logbook.Merge(lists...)
}

// resolveUnfinished queries all members for more records of the logins that appear unfinished,
// because another member may have recorded their end. It returns the merged logins.
func (c Cluster) resolveUnfinished(ctx context.Context, logins []logbook.Login) ([]logbook.Login, error) {
	var ids []string
	var filter logbook.Query
	for i := range logins {
		l := &logins[i]
		if l.Outcome == logbook.Succeeded || l.Outcome == logbook.Failed || l.Expires.IsZero() {
			continue
		}
		if len(ids) == 0 || l.Began.Before(filter.Since) {
			filter.Since = l.Began
		}
		ids = append(ids, l.ID)
	}
	if len(ids) == 0 {
		return logins, nil
	}
	responses, err := c.broadcast(ctx, peerRequest{LoginIDs: ids, Filter: &filter})
	if err != nil {
		return nil, err
	}
	now := c.History.config.Now()
	logins = logbook.Merge(logins, mergeResponses(responses))
	for i := range logins {
		logins[i] = logins[i].At(now)
	}
	return logbook.Merge(logins), nil // sort again, because a timeout changes a login's latest time
}

// Count returns the numbers of successful and failed logins that match q on all members, grouped by
// the given field, such as the user. It returns the q.Limit groups with the most failures, or the
// most recent groups when grouping by minute.
func (c Cluster) Count(ctx context.Context, q logbook.Query, by logbook.By) ([]logbook.Count, error) {
	all := logbook.Counts{Most: logbook.MaxKinds, By: by}
	responses, err := c.broadcast(ctx, peerRequest{CountBy: by, Filter: &q})
	for _, resp := range responses {
		for _, n := range resp.Counts {
			all.Add(n)
		}
	}
	return all.List(q.Limit), err
}

// Figures returns the login statistics of the last hour from all members, for a realm and its
// subrealms. An empty realmPath selects all realms.
func (c Cluster) Figures(ctx context.Context, realmPath string) (logbook.Figures, error) {
	if realmPath == "/" {
		realmPath = ""
	}
	var all logbook.Figures
	responses, err := c.broadcast(ctx, peerRequest{Figures: realmPath == "", Within: realmPath})
	for _, resp := range responses {
		if resp.Figures != nil {
			all.Add(*resp.Figures)
		}
	}
	return all, err
}

// errBusy reports that this member's history query timed out, so that callers do not mistake the
// timeout for an empty result.
var errBusy = &unavailable.Error{Reason: "too many concurrent queries of the login history", RetryAfter: fileQueryTimeout}

// broadcast runs a history request on all members, including this one, and returns their responses.
// The response of another member that fails or times out is left empty.
func (c Cluster) broadcast(ctx context.Context, req peerRequest) ([]peerResponse, error) {
	timeout := queryTimeout
	if req.Logins != nil || req.Filter != nil || req.Events != nil {
		timeout = fileQueryTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	raw, err := json.Marshal(req)
	if err != nil {
		return nil, fmt.Errorf("query login history: %w", err)
	}
	members := c.Peers.Members()
	responses := make([]peerResponse, len(members)+1)
	var wg sync.WaitGroup
	for i, m := range members {
		if m.ID == c.Self {
			continue
		}
		wg.Go(func() {
			body, err := c.Peers.Call(ctx, m, raw)
			if err == nil {
				err = json.Unmarshal(body, &responses[i])
			}
			if err != nil { // the member is unreachable, or its release has no login history
				c.Log.Debug("cannot get the login history of a member", "member", m.Name, "err", err)
			}
		})
	}
	responses[len(members)], err = c.queryLocal(ctx, req)
	wg.Wait()
	return responses, err
}

// queryLocal runs a history request against this member's data. If some files are unreadable, it
// logs a warning and returns a partial result.
func (c Cluster) queryLocal(ctx context.Context, req peerRequest) (resp peerResponse, err error) {
	switch {
	case req.Logins != nil:
		req.Logins.Limit = min(max(req.Logins.Limit, 1), logbook.MaxLimit)
		resp.Logins, err = c.History.Find(ctx, *req.Logins)
	case req.Filter != nil && req.CountBy != "":
		resp.Counts, err = c.History.Count(ctx, *req.Filter, req.CountBy)
	case req.Filter != nil:
		resp.Logins, err = c.History.FindByIDs(ctx, req.Filter.Since, req.LoginIDs)
	case req.Figures || req.Within != "":
		f := c.History.Figures(req.Within)
		resp.Figures = &f
	case len(req.Clients) > 0:
		resp.Clients = &clientReport{c.Clients.Report(req.Clients, c.History.config.Now()), c.History.config.Member}
	case req.Traffic != nil:
		resp.Traffic = &trafficReport{c.History.Traffic.query(*req.Traffic), c.Self}
	case req.Events != nil:
		resp.Events, err = c.Events.find(ctx, *req.Events)
	case req.Member:
		resp.Member = new(c.LocalStatus())
	}
	if err != nil && ctx.Err() != nil {
		return resp, errBusy
	}
	if err != nil {
		c.Log.Warn("cannot read part of the login history", "err", err)
	}
	return resp, nil
}

// ServePeer handles a JSON-encoded login history request from another member and returns the
// encoded response.
func (c Cluster) ServePeer(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var req peerRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("decode login history query: %w", err)
	}
	resp, err := c.queryLocal(ctx, req)
	if err != nil {
		return nil, err
	}
	return json.Marshal(resp)
}
