# The program and nothing else, so that no other image is needed to build it. It is copied from
# a folder for each platform, such as linux/amd64/stalemate.
FROM scratch
ARG TARGETPLATFORM
COPY $TARGETPLATFORM/stalemate /bin/stalemate
LABEL org.opencontainers.image.source=https://github.com/stalemate-io/stalemate
# "watch kafka --once" needs a volume here, to tell the next container which request a broker has left unanswered.
ENV STALEMATE_STATE=/state
WORKDIR /work
ENTRYPOINT ["/bin/stalemate"]
