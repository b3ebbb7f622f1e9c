// Package subscribe sends applied commands to subscribers, as far as their credit goes. The [Hub]
// asks the member for the log with a [LogRequest], and gets a [LogChunk].
package subscribe
