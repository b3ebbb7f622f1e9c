# The commands for a change. CONTRIBUTING.md describes them.

.PHONY: test lint generate ci

test:
	go test ./...

lint:
	.ci/steps/format
	.ci/steps/vet
	.ci/steps/staticcheck

generate:
	.ci/generate

ci:
	.ci/run
