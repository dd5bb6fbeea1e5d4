// Package cli implements the subcommands of the sojourn binary. Each subcommand parses its
// arguments and calls the package that does the work. Files are named after their subcommand, and
// cli.go lists all subcommands.
//
//   - init, serve, config and doctor set up, run and diagnose a server.
//   - config reference generates the documentation of settings, nodes and commands.
//   - journeys and scripts validate and test local files, or manage what a cluster stores.
//   - Most other subcommands manage a running cluster through its REST API.
package cli
