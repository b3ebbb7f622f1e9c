// Command cloudrun runs any program on bench's model of cloud hardware.
//
//	cloudrun [-volume fast|slow] [-rtt 1ms] [-volumes 3] [-gib 16] [PROGRAM [ARGUMENT...]]
//
// The program finds its empty volumes at $VOLUMES/1, $VOLUMES/2 and so on. Its network has only
// loopback, on which each packet is delayed. cloudrun first prints the model's assumptions and its
// calibration to standard error, and exits with the program's code. Without a program, it only
// calibrates.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"

	"example.com/raftactor/bench/internal/cloud"
)

const (
	exitFailed = 1
	// exitSignal is added to the number of a signal that has ended the program, as in a shell.
	exitSignal = 128
)

func main() {
	c := cloud.Config{Args: os.Args[1:], Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr}
	set := flag.NewFlagSet("cloudrun", flag.ExitOnError)
	set.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: cloudrun [FLAG...] [PROGRAM [ARGUMENT...]]")
		set.PrintDefaults()
	}
	c.Model.DefineFlags(set)
	set.IntVar(&c.Volumes, "volumes", 3, "the `number` of volumes: $VOLUMES/1 and so on")
	set.Int64Var(&c.Model.FileGiB, "gib", 0,
		"give each volume this `size` in GiB, and keep it in a temporary file instead of memory")
	_ = set.Parse(c.Args) // exits after an error
	os.Exit(report(cloud.Run(c, func(host *cloud.Host) int {
		return report(runOn(host, c.Volumes, set.Args()))
	})))
}

// report prints an error, and returns the exit code.
func report(exitCode int, err error) int {
	if err != nil {
		fmt.Fprintln(os.Stderr, "cloudrun:", err)
		return exitFailed
	}
	return exitCode
}

func runOn(host *cloud.Host, volumes int, command []string) (exitCode int, err error) {
	calibration, err := host.Calibrate()
	if err != nil {
		return 0, err
	}
	fmt.Fprintf(os.Stderr, "%s\n%v\n", host.Model().Assumptions(), calibration)
	if len(command) == 0 {
		return 0, nil
	}
	var dirs []string
	for i := range volumes {
		dirs = append(dirs, filepath.Join(host.Dir(), strconv.Itoa(i+1)))
	}
	if _, err := host.Mount(dirs...); err != nil {
		return 0, err
	}
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "VOLUMES="+host.Dir())
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	return runWithSignals(cmd)
}

// runWithSignals runs a command. As a terminal does, it passes a signal to the whole process group,
// so that the signal also reaches the commands of a script.
func runWithSignals(cmd *exec.Cmd) (exitCode int, err error) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	go func() { signalGroup(<-signals) }()
	err = cmd.Wait()
	exit, hasRun := errors.AsType[*exec.ExitError](err)
	if !hasRun {
		return 0, err
	}
	if status := exit.Sys().(syscall.WaitStatus); status.Signaled() {
		return exitSignal + int(status.Signal()), nil
	}
	return exit.ExitCode(), nil
}
