// Package journeytest runs the test cases that users write for their journeys. A case specifies the
// callbacks to expect, the answers to submit and the expected result.
//
// [ParseFile] parses a file of test cases. A [Suite] runs them in a deterministic in-memory
// environment: users, HTTP responses and variables come from the file, emails are captured, and the
// clock and random numbers are fixed. [RunRemote] runs the same cases against a server, where only
// what a client sees can be checked.
//
// A [Runner] uses the same environment inside a server, with limits on time and concurrency. It runs
// stored test files, and interactive logins ([Runner.Try]) that can be recorded as test cases.
// [Runner.CompareSignIns] signs the test users in by itself, to find out whom a change of a journey stops.
//
// docs/guides/testing-journeys.md describes the file format.
package journeytest
