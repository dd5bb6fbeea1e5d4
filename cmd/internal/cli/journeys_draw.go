package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"sojourn/actors/diagram"
	"sojourn/actors/nodes"
	"sojourn/actors/tree"
	"sojourn/cmd/internal/builtin"
	"sojourn/cmd/internal/cli/command"
	"sojourn/http/client"
	"sojourn/http/manage/journeys"
)

func newJourneysDrawCommand(env command.Env, member *command.Member) *cobra.Command {
	cmd := &cobra.Command{
		Use: "draw NAME", Short: "Draw a journey as an SVG diagram",
		Long: `Draw the journey NAME as a diagram in SVG format. The journey is read from the server unless
you pass --built-in, or --from with any file or directory that "sojourn journeys check"
accepts.

The diagram shows the names, types and outcomes of the nodes, but not their attributes. The
SVG file follows the viewer's light or dark mode, and contains no script.`,
		Args: command.RequireArgs("NAME"),
	}
	from := cmd.Flags().String("from", "", "read the journey from this `file` or directory; - for standard input")
	isBuiltIn := cmd.Flags().Bool("built-in", false, "draw the built-in journey of this release")
	file := cmd.Flags().String("file", "-", "output `file`; - for standard output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var export tree.Export
		var err error
		set := &tree.Set{}
		switch {
		case *isBuiltIn && *from != "":
			return command.UsageErrorf("pass either --from or --built-in, not both")
		case *isBuiltIn:
			export, err = builtin.LoadAllJourneys()
		case *from != "":
			if export, err = readJourneys(cmd, env, *from, args[0]); err == nil {
				err = export.Err()
			}
		default:
			err = member.WithRealmClient(cmd.Context(), func(ctx context.Context, c *client.Client, realmPath string) (err error) {
				if set, err = journeys.FetchSet(ctx, c, realmPath); err != nil {
					return err
				}
				return journeys.AddDerived(ctx, c, set, args[0])
			})
		}
		if err != nil {
			return err
		}
		return writeDiagram(env, set.WithExport(export), args[0], *file)
	}
	return cmd
}

// writeDiagram writes the diagram of the named journey to file, or to standard output if file is "-".
func writeDiagram(env command.Env, set *tree.Set, name, file string) error {
	t, exists := set.Trees[name]
	if !exists {
		names := strings.Join(slices.Sorted(maps.Keys(set.Trees)), ", ")
		return fmt.Errorf("there is no journey %q; the journeys are: %s", name, command.Printable(cmp.Or(names, "none")))
	}
	svg := diagram.New(t, set, nodes.Builtin()).Document()
	var err error
	if file == "-" {
		_, err = env.Stdout.Write(svg)
	} else {
		command.WarnIfOverwriting(env, file)
		err = os.WriteFile(file, svg, 0o644) //nolint:gosec // a diagram contains no secrets
	}
	if err != nil {
		return fmt.Errorf("write the diagram: %w", err)
	}
	return nil
}
