package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"sojourn/cmd/internal/cli/command"
	"sojourn/cmd/internal/doctor"
	"sojourn/http/client"
	clustermembers "sojourn/http/manage/members"
	"sojourn/http/wire"
)

func newMembersCommand(env Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "members", Short: "List, remove and promote cluster members",
		Long: `List, remove and promote the members of the cluster. A member is one server process.
Without a subcommand, this is the same as "sojourn members list".`,
	}
	member := command.AddMemberFlags(env, cmd)
	list := &cobra.Command{
		Use: "list", Short: "List the cluster's members and their health", Args: command.RequireArgs(),
		Long: `List the cluster's members, as seen by the member that you connect to. You can connect to
any member, not only the leader. A dash marks an unknown value.

  LEASE     remaining time for which the leader lets the member serve session reads
  LAG       number of raft log entries by which the member is behind the leader
  WAITING   logins in progress that the member holds, including replicas
  REPAIRS   logins in progress that the member still has to replicate
  SEES      members that this member considers alive
  DISK      free space: plenty, low or full; a leader that is low stores nothing new
  RELEASE   the release that the member runs
  MEDIAN    median login time in the last minutes: password check plus session write
  FLUSH     median time of a disk flush
  ZONE      availability zone; the column appears only if a member has a zone
  RTT       network round trip to the leader; for the leader, to the nearest quorum

The command also reports on standard error how many more failures the cluster tolerates.

A slow processor, a slow network and queued logins all raise MEDIAN, which excludes logins
that verify an imported password hash. A slow disk on the leader slows down logins on all
members. A member that is much slower or more distant than the quorum gets no lease, so each
of its reads takes one round trip to the leader.

During a rolling restart, restart the next member only when the previous one is alive and
REPAIRS is 0 for all members. With --wait, the command waits for that before it prints the
list, but ignores a non-voter that has been down for 30 seconds.`,
	}
	command.Group(cmd, list, newMembersRemoveCommand(env, member), newMembersPromoteCommand(env, member))
	command.AddHint(cmd, `to add a member, start it with "sojourn serve --join ADDRESS"`, "add", "create", "join")
	setUpMembersList(env, member, cmd)
	setUpMembersList(env, member, list)
	return cmd
}

// setUpMembersList adds the flags and the run function of "members list" to cmd. Both "members" and
// "members list" use it.
func setUpMembersList(env Env, member *command.Member, cmd *cobra.Command) {
	asJSON := command.JSONFlag(cmd)
	wait := cmd.Flags().Bool("wait", false, "wait until all members are alive and replication is complete")
	timeout := cmd.Flags().Duration("timeout", 5*time.Minute, "with --wait: fail after this `duration`")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *wait {
			return waitForMembers(cmd.Context(), env, member, *timeout, *asJSON)
		}
		return member.WithClient(cmd.Context(), func(ctx context.Context, c *client.Client) error {
			members, err := c.Members(ctx)
			if err != nil {
				return fmt.Errorf("list members: %w", err)
			}
			return printMembers(env, *asJSON, members)
		})
	}
}

// memberRow is one cluster member in the output of "members list".
type memberRow struct {
	ID      string `json:"id"`
	Process string `json:"member"`
	Name    string `json:"name"`
	Address string `json:"address"`
	HTTP    string `json:"http"`
	Role    string `json:"role"` // raft role: "leader", "voter", "non-voter" or "standby"
	Self    bool   `json:"self"`
	State   string `json:"state"`
	Disk    string `json:"disk"` // free disk space: "plenty", "low" or "full"
	// Lease is the remaining time of the member's read lease, in seconds. Like the other pointer
	// fields of this struct, it is nil if the value is unknown.
	Lease       *float64   `json:"lease"`
	Lag         *uint64    `json:"lag"`
	Waiting     *int64     `json:"waiting"`
	Outstanding *int64     `json:"outstanding"`
	LastSeen    *time.Time `json:"lastSeen"`
	Sees        []string   `json:"sees"`
	Protocol    int        `json:"protocol"`
	Version     string     `json:"version"`
	Median      *float64   `json:"median"` // median login time in seconds; Flush is the median disk flush time
	Flush       *float64   `json:"flush"`
	Zone        string     `json:"zone,omitempty"`
	RoundTrip   *float64   `json:"roundTrip,omitempty"` // in seconds
	ReadIndex   bool       `json:"readIndex,omitempty"`
	ClockSkewed bool       `json:"clockSkewed,omitempty"`

	release string
}

// printMembers prints the cluster's members as a table or as JSON, and reports problems with the
// cluster's health on standard error.
func printMembers(env Env, asJSON bool, members []wire.ClusterMember) error {
	rows := make([]memberRow, len(members))
	for i, m := range members {
		rows[i] = memberRow{
			m.ID, m.Process, m.Name, m.Address, m.HTTP, clustermembers.Role(m), m.Self, m.State, m.Disk,
			m.Lease, m.Lag, m.Waiting, m.Outstanding, m.LastSeen, m.Sees, m.Protocol, m.Version, m.Median, m.Flush, m.Zone, m.RoundTrip, m.ReadIndex, m.ClockSkewed, m.Release(),
		}
	}
	for _, f := range doctor.CheckCluster(members) {
		fmt.Fprintf(env.Stderr, "%s: %s; %s\n", f.Severity, command.Printable(f.Message), f.Remedy)
	}
	printTolerance(env, asJSON, members)
	idLength := uniqueIDPrefixLength(members)
	header := []string{"NAME", "ID", "ADDRESS", "HTTP", "ROLE", "STATE", "LEASE", "LAG", "WAITING", "REPAIRS", "SEES", "DISK", "RELEASE", "MEDIAN", "FLUSH"}
	hasZones := slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.Zone != "" })
	if hasZones {
		header = append(header, "ZONE")
	}
	hasRoundTrips := slices.ContainsFunc(members, func(m wire.ClusterMember) bool { return m.RoundTrip != nil })
	if hasRoundTrips {
		header = append(header, "RTT")
	}
	return command.WriteList(env, asJSON, rows, header, func(m memberRow) []string {
		lease, lag, waiting, repairs, median, flush := "", "", "", "", "", ""
		if m.Lease != nil {
			lease = strconv.FormatFloat(*m.Lease, 'f', 2, 64) + "s"
		}
		if m.Lag != nil {
			lag = strconv.FormatUint(*m.Lag, 10)
		}
		if m.Waiting != nil && m.Outstanding != nil {
			waiting, repairs = strconv.FormatInt(*m.Waiting, 10), strconv.FormatInt(*m.Outstanding, 10)
		}
		for cell, seconds := range map[*string]*float64{&median: m.Median, &flush: m.Flush} {
			if seconds != nil {
				*cell = strconv.FormatFloat(*seconds, 'f', 3, 64) + "s"
			}
		}
		cells := dashIfEmpty(m.Name, m.ID[:min(idLength, len(m.ID))], m.Address, m.HTTP, m.Role, m.State, lease, lag, waiting, repairs, strings.Join(m.Sees, ","), m.Disk, m.release, median, flush)
		if hasZones {
			cells = append(cells, cmp.Or(m.Zone, "-"))
		}
		if hasRoundTrips {
			cells = append(cells, formatRoundTrip(m.RoundTrip))
		}
		return cells
	})
}

// printTolerance reports on standard error how many more failures the cluster tolerates. With JSON
// output, it prints only warnings.
func printTolerance(env Env, asJSON bool, members []wire.ClusterMember) {
	for _, f := range doctor.CheckTolerance(members) {
		switch {
		case f.Severity != doctor.OK:
			fmt.Fprintf(env.Stderr, "%s: %s; %s\n", f.Severity, command.Printable(f.Message), f.Remedy)
		case !asJSON:
			fmt.Fprintln(env.Stderr, f.Message)
		}
	}
}

// formatRoundTrip formats a number of seconds in milliseconds, or nil as "-".
func formatRoundTrip(seconds *float64) string {
	if seconds == nil {
		return "-"
	}
	return strconv.FormatFloat(*seconds*1000, 'f', 1, 64) + "ms"
}

// dashIfEmpty replaces each empty table cell with "-" and returns the cells.
func dashIfEmpty(cells ...string) []string {
	for i := range cells {
		cells[i] = cmp.Or(cells[i], "-")
	}
	return cells
}

// uniqueIDPrefixLength returns the shortest prefix length, at least 8, that distinguishes the IDs
// of all members.
func uniqueIDPrefixLength(members []wire.ClusterMember) int {
	length := 8
	for i, a := range members {
		for _, b := range members[:i] {
			common := 0
			for common < min(len(a.ID), len(b.ID)) && a.ID[common] == b.ID[common] {
				common++
			}
			length = max(length, common+1)
		}
	}
	return length
}

func newMembersRemoveCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "remove ID", Short: "Permanently remove a member from the cluster",
		Long: `Permanently remove a member from the cluster. Specify it by its name, its ID or the first
characters of its ID. The command fails if the cluster would be left without a quorum.`,
		Args: command.RequireArgs("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withTargetMember(cmd.Context(), member, args[0], func(ctx context.Context, c *client.Client, m wire.ClusterMember) error {
				if err := c.RemoveMember(ctx, m.ID); err != nil {
					return fmt.Errorf("remove member %s: %w", formatMemberName(m), err)
				}
				fmt.Fprintf(env.Stderr, "removed %s (role: %s, state: %s)\n", formatMemberName(m), clustermembers.Role(m), command.Printable(m.State))
				return nil
			})
		},
	}
}

func newMembersPromoteCommand(env Env, member *command.Member) *cobra.Command {
	return &cobra.Command{
		Use: "promote ID", Short: "Make a member a voter immediately",
		Long: `Make a member a raft voter immediately. Without this command, a member becomes a voter when
it has caught up with the raft log and the cluster needs another voter. Specify the member
by its name, its ID or the first characters of its ID. An even number of voters lasts only
until the leader changes.`,
		Args: command.RequireArgs("ID"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withTargetMember(cmd.Context(), member, args[0], func(ctx context.Context, c *client.Client, m wire.ClusterMember) error {
				if m.Voter {
					fmt.Fprintf(env.Stderr, "%s is already a voter\n", formatMemberName(m))
					return nil
				}
				if err := c.PromoteMember(ctx, m.ID); err != nil {
					return fmt.Errorf("promote member %s: %w", formatMemberName(m), err)
				}
				fmt.Fprintf(env.Stderr, "%s is now a voter\n", formatMemberName(m))
				return nil
			})
		},
	}
}

// withTargetMember looks up the cluster member whose name, ID or ID prefix is nameOrID, and calls
// action with that member and an API client. The parameter member specifies only the server to
// connect to.
func withTargetMember(ctx context.Context, member *command.Member, nameOrID string, action func(context.Context, *client.Client, wire.ClusterMember) error) error {
	if nameOrID == "" {
		return command.UsageErrorf("a member's ID or name is required; \"sojourn members\" lists them")
	}
	return member.WithClient(ctx, func(ctx context.Context, c *client.Client) error {
		members, err := c.Members(ctx)
		if err != nil {
			return fmt.Errorf("list members: %w", err)
		}
		m, err := findMember(members, nameOrID)
		if err != nil {
			return err
		}
		return action(ctx, c, m)
	})
}

// findMember returns the member whose ID equals nameOrID, or else the only member with that name or
// ID prefix. It returns an error if no member or several members match.
func findMember(members []wire.ClusterMember, nameOrID string) (wire.ClusterMember, error) {
	if i := slices.IndexFunc(members, func(m wire.ClusterMember) bool { return m.ID == nameOrID }); i >= 0 {
		return members[i], nil
	}
	var matches []wire.ClusterMember
	var names []string
	for _, m := range members {
		if m.Name == nameOrID || strings.HasPrefix(m.ID, nameOrID) {
			matches = append(matches, m)
			names = append(names, formatMemberName(m)+" "+command.Printable(m.State))
		}
	}
	switch len(matches) {
	case 0:
		return wire.ClusterMember{}, fmt.Errorf("no member has the name or ID prefix %q; \"sojourn members\" lists them", nameOrID)
	case 1:
		return matches[0], nil
	}
	return wire.ClusterMember{}, fmt.Errorf("%q matches more than one member: %s; pass a longer ID prefix", nameOrID, strings.Join(names, ", "))
}

// formatMemberName returns "NAME (ID)" for use in messages.
func formatMemberName(m wire.ClusterMember) string {
	return command.Printable(m.Name) + " (" + command.Printable(m.ID) + ")"
}
