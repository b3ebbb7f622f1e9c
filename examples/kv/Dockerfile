# In the repository's root: docker build -f examples/kv/Dockerfile -t kv:1 .
FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN --mount=type=cache,target=/go/pkg/mod --mount=type=cache,target=/root/.cache/go-build \
    CGO_ENABLED=0 go -C examples/kv build -trimpath -buildvcs=false -o /out/ \
    . example.com/raftactor/cmd/raftctl

# The programs are static, and need no other file.
FROM scratch
COPY --from=build /out/ /
ENV PATH=/
USER 65532:65532
ENTRYPOINT ["/kv"]
