// Package journeytest runs cases that people write for their journeys: what a client
// answers, what it should be asked, and how it should end.
//
// [Read] reads a file of cases. A [Suite] has them and the journeys that they are about,
// and runs each case in a world made of values: users, answers to calls and variables
// come from the file, mails are kept, clock and chance are always the same. [At] runs
// the same cases at a server, which tells less.
//
// What the files look like is said in docs/guides/testing-journeys.md.
package journeytest
