// Package dragonboat runs dragonboat, in memory, with Pebble and with tan.
package dragonboat
