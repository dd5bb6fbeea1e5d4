package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// A member that has just died still appears alive to the others for a moment. The cluster therefore
// counts as healthy only after several consecutive healthy polls.
const (
	memberPollInterval   = 500 * time.Millisecond
	requiredHealthyPolls = 5
)

// waitForMembers implements "members --wait": it waits until the cluster has a leader, all members
// are alive and replication is complete, or until the timeout, and then prints the member list.
func waitForMembers(ctx context.Context, env Env, member *command.Member, timeout time.Duration, asJSON bool) error {
	if timeout <= 0 {
		return command.UsageErrorf("--timeout must be positive")
	}
	progress := command.NewProgress(env)
	defer progress.Done()
	var members []wire.ClusterMember
	err := member.WithClient(ctx, func(ctx context.Context, c *client.Client) (err error) {
		members, err = pollUntilHealthy(ctx, timeout, c.Members, func(problems string) { progress.Show("waiting: %s", command.Printable(problems)) })
		return err
	})
	progress.Done()
	if len(members) == 0 {
		return err
	}
	return errors.Join(printMembers(env, asJSON, members), err)
}

// pollUntilHealthy calls fetchMembers until the cluster is healthy in several consecutive polls,
// and returns the last member list. It calls onProblems after each unhealthy poll. Connection
// errors and status 503 are retried, because the contacted member may be restarting.
func pollUntilHealthy(
	ctx context.Context, timeout time.Duration, fetchMembers func(context.Context) ([]wire.ClusterMember, error), onProblems func(problems string),
) (members []wire.ClusterMember, err error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ticker := time.NewTicker(memberPollInterval)
	defer ticker.Stop()
	problems, lastErr := "no response from the server", error(nil)
	for healthyPolls := 0; ; {
		current, err := fetchMembers(ctx)
		apiErr, isAPIError := errors.AsType[*client.Error](err)
		_, isCertError := errors.AsType[*tls.CertificateVerificationError](err)
		switch {
		case isAPIError && apiErr.Status != http.StatusServiceUnavailable, isCertError, errors.Is(err, http.ErrSchemeMismatch):
			return nil, fmt.Errorf("list members: %w", err)
		case ctx.Err() != nil: // the timeout or a cancellation interrupted the request; the select below reports it
		case err != nil:
			healthyPolls, problems, lastErr = 0, err.Error(), err
		default:
			members, problems, lastErr = current, describeMemberProblems(current), nil
			if healthyPolls++; problems != "" {
				healthyPolls = 0
			}
			if healthyPolls == requiredHealthyPolls {
				return members, nil
			}
		}
		if problems != "" {
			onProblems(problems)
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return members, fmt.Errorf("stopped waiting: %w", ctx.Err())
			}
			if lastErr != nil {
				return members, fmt.Errorf("timed out after %s: %w", timeout, lastErr)
			}
			if problems == "" {
				return members, fmt.Errorf("timed out after %s: the cluster was healthy in only %d of the required %d consecutive checks; raise --timeout",
					timeout, healthyPolls, requiredHealthyPolls)
			}
			return members, fmt.Errorf("timed out after %s: %s; check the logs of these members, or raise --timeout", timeout, problems)
		}
	}
}

// describeMemberProblems lists the members that are not alive, have a wrong clock, are short of disk
// space, have not reported their status or still have logins to replicate, and reports a missing
// leader. It returns "" if the cluster is healthy.
func describeMemberProblems(members []wire.ClusterMember) string {
	var problems []string
	for _, m := range members {
		switch {
		case isDispensable(m, members):
		case m.State != wire.MemberAlive:
			problems = append(problems, formatMemberName(m)+": "+m.State)
		case m.ClockSkewed:
			problems = append(problems, "the clock of "+formatMemberName(m)+" is wrong")
		case m.Disk == wire.DiskLow || m.Disk == wire.DiskFull:
			problems = append(problems, "the disk of "+formatMemberName(m)+" is "+m.Disk)
		case m.Lag == nil || m.Outstanding == nil:
			problems = append(problems, formatMemberName(m)+" has not reported its status")
		case *m.Outstanding > 0:
			problems = append(problems, fmt.Sprintf("%s still has to replicate %d logins", formatMemberName(m), *m.Outstanding))
		}
	}
	switch {
	case slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Leader }):
	case slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Voter }):
		problems = append(problems, "the cluster has no leader")
	default:
		problems = append(problems, "the members have not formed a cluster (no voters and no leader)")
	}
	return strings.Join(problems, ", ")
}

// nonVoterRestartTime is how long "members --wait" expects a non-voter that is down to return.
const nonVoterRestartTime = 30 * time.Second

// isDispensable reports whether m is a non-voter that has been down for longer than a restart
// takes. It compares only times from the server's clock: live members were last seen just now.
func isDispensable(m wire.ClusterMember, members []wire.ClusterMember) bool {
	return !m.Voter && m.State != wire.MemberAlive && m.LastSeen != nil && slices.ContainsFunc(members, func(other wire.ClusterMember) bool {
		return other.LastSeen != nil && other.LastSeen.Sub(*m.LastSeen) >= nonVoterRestartTime
	})
}
