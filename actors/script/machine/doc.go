// Package machine runs PingAM scripts on the QuickJS JavaScript engine, with emulations of the
// bindings and Java classes that those scripts use.
//
// Each run starts from a clean snapshot of the engine and has limits on CPU time, memory and stack
// depth. Values cross between Go and JavaScript as JSON. A script does all its I/O through a
// script.Host, one call at a time. Execution is deterministic: a script that is replayed with the
// same call results, time and random seed behaves identically.
//
// The directory prelude implements the bindings in JavaScript. Its files are concatenated into one
// program.
package machine
