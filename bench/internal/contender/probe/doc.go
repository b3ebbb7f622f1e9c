// Package probe has the contenders of the workloads state and distance. They run the programs
// stateprobe and routeprobe, which measure by themselves.
package probe
