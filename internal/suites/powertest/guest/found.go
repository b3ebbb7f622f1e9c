//go:build linux

package main

// These scenarios cut the power during the first start of a group, and its first snapshot.

func foundAlone(p *program)  { p.write(open("a", lone(dirOf(1)))) }
func verifyAlone(p *program) { p.verify(open("a", lone(dirOf(1)))) }

func foundTrio(p *program)  { p.write(open("a", founders()...)) }
func verifyTrio(p *program) { p.verify(open("a", founders()...)) }
