package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// A builder returns the program of a contender, and may build it in dir.
type builder func(ctx context.Context, o options, dir string) (program string, err error)

// An absentError names what this machine lacks for a contender, and the remedy. The run continues
// without that contender.
type absentError string

func (e absentError) Error() string { return string(e) }

// build finds the programs of the contenders that have one.
func (d *driver) build(ctx context.Context) {
	d.programs = map[string]string{}
	for _, c := range contenders() {
		if c.build == nil || seriesNamed(d.series, c.name) == nil {
			continue
		}
		fmt.Fprintf(d.progress, "preparing %s\n", c.name)
		program, err := c.build(ctx, d.options, d.base)
		d.programs[c.name] = program
		for _, s := range d.series {
			switch absent, isAbsent := errors.AsType[absentError](err); {
			case err == nil || s.Contender != c.name:
			case isAbsent:
				s.Absent = string(absent)
			default:
				s.Error = err.Error()
			}
		}
	}
}

// goBuild builds the package in source, unless program exists. It returns the absolute path.
func goBuild(ctx context.Context, source, program string) (string, error) {
	program, err := filepath.Abs(program)
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	if _, err := os.Stat(source); err != nil {
		return "", fmt.Errorf("run bench in its own directory: %w", err)
	}
	build := []string{"-C", source, "build", "-buildvcs=false", "-o", program}
	_, err = output(exec.CommandContext(ctx, "go", build...))
	return program, err
}

// output runs a command, and returns its standard output. An error has the end of its log.
func output(cmd *exec.Cmd) ([]byte, error) {
	log := &tail{}
	cmd.Stderr, cmd.SysProcAttr = log, endWithParent()
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s: %w; its log ends with:\n%s", filepath.Base(cmd.Path), err, log)
	}
	return out, nil
}
