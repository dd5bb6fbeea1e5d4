package cli

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/wire"
)

func newJobsCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{Use: "jobs", Short: "List and retry background jobs, such as emails"}
	member := command.AddRealmFlags(env, cmd)
	return command.Group(cmd, newJobsListCommand(env, member), newJobsRetryCommand(env, member))
}

func fetchJobs(ctx context.Context, c *client.Client, realm string) ([]wire.Job, error) {
	jobs, err := c.Jobs(ctx, realm)
	if client.IsStatus(err, http.StatusNotFound) {
		err = command.ExplainMissingOperation(err)
	}
	if err != nil {
		return nil, fmt.Errorf("list the jobs of realm %s: %w", realm, err)
	}
	return jobs, nil
}

func newJobsListCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List failed and pending jobs", Args: command.RequireArgs(),
		Long: `List up to 1,000 failed and pending jobs, in that order and newest first. A failed job is listed
for up to 7 days. The list of the top-level realm has the jobs of all realms.`,
	}
	onlyFailed := cmd.Flags().Bool("failed", false, "list only the jobs that were abandoned")
	asJSON := command.JSONFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			jobs, err := fetchJobs(ctx, c, realm)
			if err != nil {
				return err
			}
			jobs = slices.DeleteFunc(jobs, func(j wire.Job) bool { return *onlyFailed && j.State != wire.JobFailed })
			header := []string{"ID", "STATE", "KIND", "REALM", "SUBJECT", "DESTINATION", "CREATED", "ATTEMPTS", "ERROR"}
			return command.WriteList(env, *asJSON, jobs, header, func(j wire.Job) []string {
				return []string{j.ID, j.State, j.Kind, j.Realm, j.Subject, j.Destination, j.Created.Format(time.RFC3339), strconv.Itoa(j.Attempts), j.Error}
			})
		})
	}
	return cmd
}

func newJobsRetryCommand(env Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "retry [ID...]", Short: "Retry jobs now", Args: command.RequireArgs("ID..."),
		Long: `Retry failed or pending jobs now, with a new series of attempts. The command does not wait for
the result. Expired jobs, which include all failed login codes, cannot be retried.`,
	}
	allFailed := cmd.Flags().Bool("failed", false, "retry all listed jobs that were abandoned and have not expired")
	cmd.RunE = func(cmd *cobra.Command, ids []string) error {
		if *allFailed == (len(ids) > 0) {
			return command.UsageErrorf("specify either job IDs or --failed")
		}
		return member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realm string) error {
			if *allFailed {
				jobs, err := fetchJobs(ctx, c, realm)
				if err != nil {
					return err
				}
				for _, j := range jobs {
					if j.State == wire.JobFailed && j.Retryable {
						ids = append(ids, j.ID)
					}
				}
			}
			for _, id := range ids {
				switch err := c.RetryJob(ctx, realm, id); {
				case client.IsStatus(err, http.StatusNotFound):
					return fmt.Errorf(`realm %s has no failed or pending job %q; list the jobs with "sojourn jobs list"`, realm, id)
				case err != nil:
					return fmt.Errorf("retry job %s: %w", id, err)
				}
			}
			fmt.Fprintf(env.Stderr, "jobs queued for a retry: %d\n", len(ids))
			return nil
		})
	}
	return cmd
}
