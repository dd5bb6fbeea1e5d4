package cli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

// Whoever has just died is alive to the others for a moment: so the members have to be well
// for a while, at each look.
const (
	memberLook  = 500 * time.Millisecond
	memberSteps = 5
)

// waitForMembers waits until the cluster is whole, and lists it.
func waitForMembers(ctx context.Context, env Env, member *command.Member, patience time.Duration, asJSON bool) error {
	if patience <= 0 {
		return command.Misuse("--timeout must be positive")
	}
	line := command.NewProgress(env)
	defer line.Done()
	var all []wire.ClusterMember
	err := member.With(ctx, func(ctx context.Context, c *client.Client) (err error) {
		all, err = untilWhole(ctx, patience, c.Members, func(lacks string) { line.Show("waiting: %s", command.Printable(lacks)) })
		return err
	})
	line.Done()
	if len(all) == 0 {
		return err
	}
	return errors.Join(listMembers(env, asJSON, all), err)
}

// untilWhole asks for the members until nothing is lacking, and returns them as they were
// at last. A member that does not answer may be the one that is being restarted.
func untilWhole(
	ctx context.Context, patience time.Duration, ask func(context.Context) ([]wire.ClusterMember, error), tell func(lacks string),
) (all []wire.ClusterMember, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	look := time.NewTicker(memberLook)
	defer look.Stop()
	lacks, failed := "no response from the server", error(nil)
	for well := 0; ; {
		now, err := ask(ctx)
		refused, isRefusal := errors.AsType[*client.Error](err)
		_, isStranger := errors.AsType[*tls.CertificateVerificationError](err)
		switch {
		case isRefusal && refused.Status != http.StatusServiceUnavailable, isStranger, errors.Is(err, http.ErrSchemeMismatch):
			return nil, fmt.Errorf("list members: %w", err)
		case ctx.Err() != nil: // which cut the question short
		case err != nil:
			well, lacks, failed = 0, err.Error(), err
		default:
			all, lacks, failed = now, lacking(now), nil
			if well++; lacks != "" {
				well = 0
			}
			if well == memberSteps {
				return all, nil
			}
		}
		if lacks != "" {
			tell(lacks)
		}
		select {
		case <-look.C:
		case <-ctx.Done():
			if errors.Is(ctx.Err(), context.Canceled) {
				return all, fmt.Errorf("stopped waiting: %w", ctx.Err())
			}
			if failed != nil {
				return all, fmt.Errorf("timed out after %s: %w", patience, failed)
			}
			return all, fmt.Errorf("timed out after %s: %s; check the logs of these members, or raise --timeout", patience, lacks)
		}
	}
}

// lacking says what keeps the members from being whole, empty for nothing.
func lacking(all []wire.ClusterMember) string {
	var texts []string
	for _, m := range all {
		switch {
		case m.State != wire.MemberAlive:
			texts = append(texts, called(m)+": "+m.State)
		case m.Disk == wire.DiskLow || m.Disk == wire.DiskFull:
			texts = append(texts, "the disk of "+called(m)+" is "+m.Disk)
		case m.Lag == nil || m.Outstanding == nil:
			texts = append(texts, called(m)+" has not reported its status")
		case *m.Outstanding > 0:
			texts = append(texts, fmt.Sprintf("%s still has to replicate %d logins", called(m), *m.Outstanding))
		}
	}
	return strings.Join(texts, ", ")
}
