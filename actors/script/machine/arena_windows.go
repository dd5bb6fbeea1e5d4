package machine

// giveBack lets the system have the memory between two addresses. Here it is kept.
func giveBack(_, _ uintptr) {}
