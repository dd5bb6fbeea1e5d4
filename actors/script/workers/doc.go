// Package workers runs scripts in a pool of child processes. The workers hold no secrets, sessions
// or keys, and they can be killed, so no script can exceed its time limit or block other scripts.
//
// A worker is the Sojourn binary started with Subcommand. It runs one script at a time and forwards
// the script's host calls to the member. If a host call is slow, the script is aborted and is
// replayed once the result has arrived (see effect.Scripts). A few workers can therefore serve any
// number of logins.
//
// On Linux, a worker confines itself with a seccomp filter before it reads its first script.
package workers
