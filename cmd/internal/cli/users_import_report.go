package cli

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"sojourn/cmd/internal/cli/command"
	"sojourn/http/manage/userimport"
	"sojourn/internal/users/userfile"
)

// printImportResult writes the result to standard error. The counts come first, because scripts read them.
func printImportResult(env Env, r *userimport.Result) error {
	w := env.Stderr
	if r.DryRun {
		fmt.Fprintf(w, "dry run: %d to add, %d to replace, %d there already, %d failed\n", r.Added, r.Replaced, r.Existing, r.Failed)
	} else {
		fmt.Fprintf(w, "%d added, %d replaced, %d there already, %d failed\n", r.Added, r.Replaced, r.Existing, r.Failed)
	}
	if r.Uncertain > 0 {
		fmt.Fprintf(w, "up to %d of the users counted as replaced or there already were added by a request that had to be repeated\n", r.Uncertain)
	}
	for _, f := range r.Errors {
		fmt.Fprintln(w, command.Printable(f.Message))
	}
	if more := r.Failed - len(r.Errors); more > 0 {
		fmt.Fprintf(w, "and %d more\n", more)
	}
	if err := printImportFields(env, r); err != nil {
		return err
	}
	printImportFindings(w, r)
	return nil
}

// printImportFields writes a table of how each column or field was interpreted.
func printImportFields(env Env, r *userimport.Result) error {
	if len(r.Fields) == 0 {
		return nil
	}
	phrases := map[userfile.Use]string{userfile.Stored: "stored as %s", userfile.Kept: "kept as %s, without meaning in Sojourn", userfile.LeftOut: "left out: %s"}
	env.Stdout = env.Stderr
	fmt.Fprintln(env.Stderr)
	defer fmt.Fprintln(env.Stderr)
	return command.WriteList(env, false, r.Fields, []string{strings.ToUpper(r.Format) + " FIELD", "USERS", "INTERPRETATION"}, func(f userfile.FieldUse) []string {
		return []string{f.Field, strconv.Itoa(f.Users), fmt.Sprintf(phrases[f.Use], f.Detail)}
	})
}

// printImportFindings writes which data and entries were not imported, and what the operator has to do.
func printImportFindings(w io.Writer, r *userimport.Result) {
	hasUnnamedUsers := false
	write := func(prefix string, findings []userfile.Finding) {
		for _, f := range findings {
			fmt.Fprint(w, prefix, command.Printable(f.Text))
			if len(f.Users) > 0 {
				fmt.Fprintf(w, " (%d users, such as %s)", len(f.Users), command.Printable(f.Users[0]))
			}
			fmt.Fprintln(w)
			hasUnnamedUsers = hasUnnamedUsers || len(f.Users) > 1
		}
	}
	write("not imported: ", r.NotImported)
	if n := len(r.Administrators); n > 0 {
		fmt.Fprintf(w, "%d users in the file are administrators of the realm, such as %s\n", n, command.Printable(r.Administrators[0]))
	}
	if r.Skipped > 0 && r.Format == "LDIF" {
		fmt.Fprintf(w, "skipped %d LDAP entries that are not users\n", r.Skipped)
	} else if r.Skipped > 0 {
		fmt.Fprintf(w, "skipped %d entries that are not users\n", r.Skipped)
	}
	write("warning: ", r.Warnings)
	if r.Truncated {
		fmt.Fprintln(w, "warning: the file has more different fields or findings than this report can list")
	}
	if hasUnnamedUsers {
		fmt.Fprintln(w, `to list all affected users, run "sojourn users import" with --dry-run --json`)
	}
}
