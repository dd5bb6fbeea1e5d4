// Package node defines the interface between the journey engine and its nodes: a node's type,
// configuration, inputs and possible actions.
//
// A node receives the login's state and the answers to its callbacks, and returns exactly one
// Action. It performs side effects, such as looking up a user, only through Do. It does no other
// I/O, and takes the time and random bytes only from its Context. It retains nothing between calls,
// so it must store in State whatever it needs later. The engine (actors/journey) calls a node:
//
//   - first without answers;
//   - after Ask, again with the answers to the node's callbacks;
//   - after Suspend, again with Resumed set.
//
// The built-in node types are in package nodes. actors/DESIGN.md explains how to add one.
package node
