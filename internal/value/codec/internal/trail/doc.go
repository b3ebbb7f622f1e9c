// Package trail has what each walk over a value needs: the path for errors, and the guards against
// a cycle, a stack overflow, and endless repetitions of shared values.
package trail
