// Package workers runs scripts in processes of their own, which hold no secret, no session and
// no key, and can be killed: no script outlives its time, and none holds up another.
//
// A worker is this program again, started with Argument. It has one script at a time and tells
// what that asks; a script whose question takes long is ended, and begins again once its answer
// is there (effect.Scripts). So a few workers serve any number of logins.
//
// On Linux a worker confines itself with a seccomp filter before it reads its first script.
package workers
