package command

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"sojourn/http/client"
)

// defaultRetryLimit covers a leader election and the restart of a member.
const defaultRetryLimit = 2 * time.Minute

// AddRetryFlag adds --retry-for to a long-running command and returns the command. While cmd runs,
// the member's clients retry idempotent requests during an outage, and report each retry on
// standard error.
func (m *Member) AddRetryFlag(cmd *cobra.Command) *cobra.Command {
	limit := cmd.Flags().Duration("retry-for", defaultRetryLimit, "while the server is unavailable, retry each request for this `duration`; 0 disables retries")
	cmd.PreRun = func(*cobra.Command, []string) {
		m.Retry = &client.Retry{Limit: *limit, OnRetry: func(err error, wait time.Duration) {
			NewProgress(m.Env).Done()
			fmt.Fprintf(m.Env.Stderr, "%s; retrying in %s\n", Printable(err.Error()), wait)
		}}
	}
	return cmd
}
