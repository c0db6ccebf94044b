# Static libraries for the portable program (portable.cmake), for one architecture:
#
#     make -C node/package -f libraries.mk ARCH=amd64|arm64 OUT=DIR
#     make -C node/package -f libraries.mk newest                      writes the newest versions into libraries.lock
#
# All of them are Debian 12's, whatever Debian this is, in the versions of libraries.lock. Most static archives come from its packages.
# Six libraries have none, or one that drags in Kerberos, LDAP, SSH and TLS a second time: those are compiled from Debian's source, with
# what we use.
#
# Three of them read JSON, none for another: yajl a genesis of gigabytes as a stream, jansson what is small (both together 80 kB), and jq is
# the language of the rules in node/genesis/rules, and of an operator's own.
#
# OUT then holds usr/include and usr/lib, as a cross compiler wants them, usr/share/ca-certificates.crt, and two lists that name the Debian
# source and version of things: `libraries` has a line for each archive, and `notices` for each folder of usr/share/doc.
SHELL := /bin/bash -o pipefail
MAKEFLAGS += --no-builtin-rules
.DELETE_ON_ERROR:
.PHONY: all newest

ARCH ?= amd64
HOST_amd64 := x86_64
HOST_arm64 := aarch64
CPU := $(HOST_$(ARCH))
ifeq ($(CPU),)
$(error ARCH must be amd64 or arm64)
endif
HOST := $(CPU)-linux-gnu
OUT ?= ../../build/libraries/$(ARCH)
ROOT := $(abspath $(OUT))
WORK := $(ROOT)/work
LIB := $(ROOT)/usr/lib

# --- Debian 12's packages ---

LOCK := libraries.lock
locked = $(shell sed -n 's/^$1 *//;T;s/  */=/p' $(LOCK))
PACKAGED := $(call locked,binary) $(call locked,headers)
COMPILED := $(call locked,source)
FETCH := APT=$(WORK)/apt ARCH=$(ARCH) SNAPSHOT=$(shell sed -n 's/^snapshot *//p' $(LOCK)) sh "$(CURDIR)/fetch.sh"

all: $(ROOT)/libraries

$(ROOT)/libraries: $(foreach source,$(COMPILED),$(WORK)/$(firstword $(subst =, ,$(source))).made)
	sort $(WORK)/*.from > $@.part
	sort $(WORK)/*.notice > $(ROOT)/notices
	if [ -e $(WORK)/apt/differs ]; then mv $(WORK)/apt/differs $(ROOT)/differs; fi
	rm -rf $(WORK)
	mv $@.part $@

newest:
	sed -n '/^#/p' $(LOCK) > $(LOCK).new
	date -u +'snapshot %Y%m%dT000000Z' >> $(LOCK).new
	for kind in binary headers source tool; do \
	    $(FETCH) newest $$([ $$kind = source ] && echo source || echo binary) $$(sed -n "s/^$$kind *\([^ ]*\).*/\1/p" $(LOCK)) | sed "s/^/$$kind /" >> $(LOCK).new; \
	done
	sed -En '/^(cmake|py-rattler|compiler|licence) /p' $(LOCK) >> $(LOCK).new
	mv $(LOCK).new $(LOCK)

# Archives, headers and pkg-config's files, all in one folder. What a static library needs of others is known to whoever links.
$(WORK)/packaged: libraries.mk $(LOCK)
	mkdir -p $(WORK)/packages $(WORK)/source && cd $(WORK)/packages && $(FETCH) binary $(PACKAGED)
	for package in $(WORK)/packages/*.deb; do \
	    dpkg-deb -x $$package $(ROOT); \
	    from=$$(dpkg-deb --show --showformat='$${source:Package} $${source:Version}' $$package); \
	    dpkg-deb --fsys-tarfile $$package | tar t | sed -n "s,.*/\(lib.*\.a\)$$,\1 $$from,p"; \
	done | sed 's/^libyajl_s/libyajl/;/^libcrypt\.a/d' > $(WORK)/packaged.from
	for package in $(WORK)/packages/*.deb; do \
	    dpkg-deb --show --showformat='$${Package} $${source:Package} $${source:Version}\n' $$package; \
	done > $(WORK)/packaged.notice
	rm $(LIB)/$(HOST)/libcrypt.a
	mv $(LIB)/$(HOST)/*.a $(LIB)
	mv $(LIB)/libyajl_s.a $(LIB)/libyajl.a
	mkdir -p $(LIB)/pkgconfig
	sed -i -e '/^Requires.private/d' -e 's,/lib/$(HOST),/lib,' $(LIB)/$(HOST)/pkgconfig/*.pc
	mv $(LIB)/$(HOST)/pkgconfig/*.pc $(LIB)/pkgconfig
	cp -r $(ROOT)/usr/include/$(HOST)/. $(ROOT)/usr/include
	cat $(ROOT)/usr/share/ca-certificates/mozilla/*.crt > $(ROOT)/usr/share/ca-certificates.crt
	touch $@

$(WORK)/source/%: $(WORK)/packaged
	rm -rf $@ $@.part && mkdir -p $@.part
	cd $@.part && $(FETCH) source $(filter $*=%,$(COMPILED)) > $@.log
	mv $@.part/*/ $@

# --- those that are compiled ---

export CCACHE_NOHASHDIR := 1
export DESTDIR := $(ROOT)
LAUNCHER := $(shell command -v ccache)
CC := $(LAUNCHER) $(HOST)-gcc
# These are the protections that harden.cmake gives the program's own code.
BRANCHES_amd64 := -fcf-protection=full
BRANCHES_arm64 := -mbranch-protection=standard
HARDENING := -fPIE -fstack-protector-strong -D_FORTIFY_SOURCE=2 -fstack-clash-protection $(BRANCHES_$(ARCH))
FLAGS := -O2 -ffile-prefix-map=$(ROOT)= $(HARDENING) -ffunction-sections -fdata-sections -I$(ROOT)/usr/include
CMAKE := cmake -G Ninja -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=$(CPU) -DCMAKE_FIND_ROOT_PATH=$(ROOT) \
    -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER -DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_LIBRARY=ONLY \
    -DCMAKE_C_COMPILER=$(HOST)-gcc -DCMAKE_CXX_COMPILER=$(HOST)-g++ -DCMAKE_C_COMPILER_LAUNCHER=$(LAUNCHER) \
    -DCMAKE_CXX_COMPILER_LAUNCHER=$(LAUNCHER) -DCMAKE_C_FLAGS="$(FLAGS)" -DCMAKE_CXX_FLAGS="$(FLAGS)" -DCMAKE_BUILD_TYPE=None \
    -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_INSTALL_LIBDIR=lib -DBUILD_SHARED_LIBS=OFF -DCMAKE_POLICY_VERSION_MINIMUM=3.5
# Both architectures get what a Linux of today has; CMake could only try it on its own.
LINUX := SOCK_CLOEXEC O_CLOEXEC EVENTFD_CLOEXEC SO_BINDTODEVICE SO_KEEPALIVE SO_PRIORITY TCP_KEEPALIVE TCP_KEEPCNT TCP_KEEPIDLE \
    TCP_KEEPINTVL PTHREAD_SETNAME_2 PTHREAD_SET_AFFINITY
# The environment of pkg-config and of the two that do not use CMake.
FOUND := PKG_CONFIG_LIBDIR=$(LIB)/pkgconfig PKG_CONFIG_SYSROOT_DIR=$(ROOT)

define from # archive
echo "$1 $* $$(dpkg-parsechangelog -l $(WORK)/source/$*/debian/changelog -S Version)" > $(WORK)/$*.from
install -D -m 0644 $(WORK)/source/$*/debian/copyright $(ROOT)/usr/share/doc/$*/copyright
sed 's/^[^ ]*/$*/' $(WORK)/$*.from > $(WORK)/$*.notice
touch $@
endef
define with_cmake # options
rm -rf $(WORK)/$*
$(FOUND) $(CMAKE) -S $(WORK)/source/$* -B $(WORK)/$* $1 > $(WORK)/$*.log
cmake --build $(WORK)/$* >> $(WORK)/$*.log
cmake --install $(WORK)/$* >> $(WORK)/$*.log
endef
define configured # program and options of configure
cd $(WORK)/source/$* && $(FOUND) $1 --host=$(HOST) --prefix=/usr --libdir=/usr/lib --disable-shared --enable-static \
    CC="$(CC)" CFLAGS="$(FLAGS)" LDFLAGS=-L$(LIB) > $(WORK)/$*.log 2>&1
endef

define made # target
cd $(WORK)/source/$* && $(MAKE) $1 >> $(WORK)/$*.log 2>&1
endef

$(WORK)/zeromq3.made: $(WORK)/%.made: $(WORK)/packaged | $(WORK)/source/%
	$(call with_cmake,-DBUILD_SHARED=OFF -DBUILD_TESTS=OFF -DENABLE_CURVE=ON -DWITH_LIBSODIUM=ON -DWITH_LIBBSD=OFF -DENABLE_WS=OFF \
	    -DWITH_DOC=OFF -DWITH_DOCS=OFF -DWITH_PERF_TOOL=OFF -DENABLE_CPACK=OFF $(LINUX:%=-DZMQ_HAVE_%=1))
	$(call from,libzmq.a)

$(WORK)/curl.made: $(WORK)/%.made: $(WORK)/packaged | $(WORK)/source/%
	$(call with_cmake,-DHTTP_ONLY=ON -DBUILD_CURL_EXE=OFF -DBUILD_TESTING=OFF -DENABLE_MANUAL=OFF -DCURL_USE_OPENSSL=ON \
	    -DCURL_USE_LIBSSH2=OFF -DCURL_USE_LIBPSL=OFF -DUSE_LIBIDN2=OFF -DHAVE_POLL_FINE=1 -DCURL_CA_BUNDLE=/etc/ssl/certs/ca-certificates.crt \
	    -DCURL_CA_PATH=none -DCURL_DISABLE_OPENSSL_AUTO_LOAD_CONFIG=ON)
	sed -i 's/^Libs: .*/Libs: -L$${libdir} -lcurl/' $(LIB)/pkgconfig/libcurl.pc
	$(call from,libcurl.a)

$(WORK)/libonig.made: $(WORK)/%.made: $(WORK)/packaged | $(WORK)/source/%
	$(call with_cmake,-DINSTALL_DOCUMENTATION=OFF)
	$(call from,libonig.a)

$(WORK)/jq.made: $(WORK)/%.made: $(WORK)/libonig.made | $(WORK)/source/%
	cd $(WORK)/source/$* && autoreconf -i > $(WORK)/$*.log 2>&1
	$(call configured,./configure --disable-docs --disable-maintainer-mode)
	$(call made,src/builtin.inc)
	$(call made,install-libLTLIBRARIES install-includeHEADERS)
	$(call from,libjq.a)

$(WORK)/libmicrohttpd.made: $(WORK)/%.made: $(WORK)/packaged | $(WORK)/source/%
	$(call configured,./configure --disable-https --disable-doc --disable-examples --disable-curl --disable-nls)
	$(call made,-C src/include install)
	$(call made,-C src/microhttpd install)
	$(call made,install-pkgconfigDATA)
	$(call from,libmicrohttpd.a)

define MACHINE
[binaries]
c = [$(foreach word,$(CC),'$(word)',)]
ar = '$(HOST)-ar'
pkgconfig = 'pkg-config'
[properties]
sys_root = '$(ROOT)'
pkg_config_libdir = '$(LIB)/pkgconfig'
[built-in options]
c_args = [$(foreach word,$(FLAGS),'$(word)',)]
c_link_args = ['-L$(LIB)']
[host_machine]
system = 'linux'
cpu_family = '$(CPU)'
cpu = '$(CPU)'
endian = 'little'
endef
WITHOUT := acl audit blkid gcrypt kmod lz4 man openssl pam seccomp selinux tests xz zlib zstd

# Only sd-bus and sd_notify() are used. Its scripts need the Python for which Debian has installed jinja2.
$(WORK)/systemd.made: private export PATH := /usr/bin:$(PATH)
$(WORK)/systemd.made: $(WORK)/%.made: $(WORK)/packaged | $(WORK)/source/%
	$(file >$(WORK)/machine,$(MACHINE))
	rm -rf $(WORK)/$*
	meson setup $(WORK)/$* $(WORK)/source/$* --cross-file $(WORK)/machine --buildtype=plain --prefix=/usr --libdir=lib -Dmode=release \
	    -Dstatic-libsystemd=true $(WITHOUT:%=-D%=false) > $(WORK)/$*.log 2>&1
	ninja -C $(WORK)/$* version.h >> $(WORK)/$*.log
	ninja -C $(WORK)/$* libsystemd.a src/libsystemd/libsystemd.pc >> $(WORK)/$*.log
	mkdir -p $(ROOT)/usr/include/systemd
	cp $(WORK)/source/$*/src/systemd/sd-*.h $(WORK)/source/$*/src/systemd/_sd-common.h $(ROOT)/usr/include/systemd
	cp $(WORK)/$*/libsystemd.a $(LIB)
	cp $(WORK)/$*/src/libsystemd/libsystemd.pc $(LIB)/pkgconfig
	$(call from,libsystemd.a)
