# Builds the sweep and the program of its tasks with the libreeve of this repository.
BUILD ?= ../../.build/framework-c
LIBREEVE = ../../Sources/Clients/libreeve
# All paths are relative, because make can't handle a checkout with a space in its path.
LIBREEVE_BUILD = ../../.build/libreeve
CFLAGS ?= -O2 -g
WARNINGS = -Wall -Wextra $(WERROR)

all: $(BUILD)/sweep $(BUILD)/logistic

$(BUILD)/sweep: sweep.c points.c points.h logistic.h $(LIBREEVE_BUILD)/libreeve.a
	@mkdir -p $(@D)
	$(CC) -std=c11 $(CFLAGS) $(WARNINGS) -I$(LIBREEVE) -o $@ sweep.c points.c \
	  $(LIBREEVE_BUILD)/libreeve.a $(shell pkg-config --libs libprotobuf-c yaml-0.1) -lgrpc -lgpr -pthread -lm

$(BUILD)/logistic: logistic.c logistic.h
	@mkdir -p $(@D)
	$(CC) -std=gnu11 $(CFLAGS) $(WARNINGS) -o $@ logistic.c -lm

$(LIBREEVE_BUILD)/libreeve.a: always
	@$(MAKE) -C $(LIBREEVE) BUILD=../../../.build/libreeve ../../../.build/libreeve/libreeve.a

.PHONY: all always
