// Command sojourn is the server and command line tool of Sojourn, an identity provider that
// implements OpenID Connect, forward auth, and PingAM's journeys and REST API.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"sojourn/cmd/internal/cli"
)

func main() { os.Exit(run()) }

// run runs the command line with a context that SIGINT or SIGTERM cancels, and returns the exit
// code.
func run() int {
	ctx, stop := context.WithCancel(context.Background())
	defer stop()
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	go func() {
		<-signals // the first signal starts a graceful shutdown, and a second one exits immediately
		signal.Stop(signals)
		select {
		case <-signals: // a second signal arrived before signal.Stop
			os.Exit(1)
		default:
			stop()
		}
	}()
	configDir, _ := os.UserConfigDir() // empty for a system service without a home directory
	return cli.Main(ctx, cli.Env{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Environ: os.Environ(), ConfigDir: configDir}, os.Args[1:])
}
